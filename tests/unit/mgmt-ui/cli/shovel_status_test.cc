// Scripts read the output of shovel_status by position, so its columns are those of release 0.3.0.

#include "tests/unit/mgmt-ui/cli/cli_fixture.h"

namespace coney::cli {
namespace {

class NodeWithShovels final : public NodeLink {
 public:
  explicit NodeWithShovels(std::string shovels) : shovels_(std::move(shovels)) {}

  Result<NodeReply> send(const NodeRequest& request) override {
    if (request.target.starts_with("/api/shovels")) return NodeReply{200, shovels_};
    return NodeReply{200, R"({"name": "rabbit@test"})"};
  }

 private:
  const std::string shovels_;
};

std::string shovel_status_header(const std::string& shovels) {
  std::istringstream in;
  std::ostringstream out, errors;
  const auto connect = [&shovels] { return std::make_unique<NodeWithShovels>(shovels); };
  const Surroundings surroundings{.input = in, .output = out, .errors = errors, .connect = connect};
  const std::vector<std::string> words{"shovel_status", "-q"};
  EXPECT_EQ(cli::run("coneyctl", words, surroundings), ExitCode::kOk) << errors.str();
  return out.str().substr(0, out.str().find('\n'));
}

constexpr std::string_view kReleasedShovelColumns =
    "name\ttype\tstate\tsource\tdestination\tvhost\tlast_changed\ttermination_reason\t"
    "source_protocol\tsource_queue\tsource_exchange\tsource_exchange_key\t"
    "destination_protocol\tdestination_queue\tdestination_exchange\tdestination_exchange_key\t"
    "pending\tremaining\tremaining_unacked\tforwarded\tnode";

TEST(ShovelStatus, HasTheReleasedColumnsWhileNoShovelHasAnAddress) {
  EXPECT_EQ(shovel_status_header(R"([{"name": "old", "src_queue": "a", "dest_queue": "b"}])"),
            kReleasedShovelColumns);
}

TEST(ShovelStatus, AppendsTheAddressesOfAmqp10) {
  EXPECT_EQ(shovel_status_header(R"([{"name": "old", "src_queue": "a", "dest_queue": "b"},
                {"name": "new", "src_address": "/queues/a", "dest_address": "/queues/b"}])"),
            std::string(kReleasedShovelColumns) + "\tsource_address\tdestination_address");
}

}  // namespace
}  // namespace coney::cli
