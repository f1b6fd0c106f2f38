#include "tests/unit/mgmt-ui/cli/cli_fixture.h"

namespace coney::cli {
namespace {

TEST_F(CliTest, ASimulatedPolicyListsItsQueuesAndIsNotSet) {
  for (const std::string name : {"orders", "mail"})
    output_of("coneyctl declare_queue --durable " + name);
  const auto rows = boost::json::parse(
      output_of(R"(coneyctl simulate_policy p ^ord {"max-length":1} --formatter json)"));
  ASSERT_EQ(rows.as_array().size(), 1u);
  EXPECT_EQ(rows.at(0).at("name"), "orders");
  EXPECT_EQ(get("/api/policies/%2F/p").status, 404u);
}

TEST_F(CliTest, TheEmptyRoutingKeyMatchesAHashButNoStar) {
  output_of("coneyctl declare_queue --durable q");
  for (const std::string key : {"*", "#"})
    output_of("coneyctl bind_queue amq.topic q --routing-key " + key);
  EXPECT_EQ(run_words({"coneyctl", "list_matching_bindings", "-s", "amq.topic", ""}).output,
            "q\tqueue\t#\n");
  EXPECT_EQ(run("coneyctl list_matching_bindings amq.headers k").code, ExitCode::kDataError);
}

TEST_F(CliTest, ContradictoryOrIncompleteOptionsAreWrongUsage) {
  for (const std::string line :
       {"simulate_policy p pattern", "add_user ann secret --no-password",
        "clear_vhost_limits --limit all", "replay_dead_letters q --groups {",
        "replay_dead_letters q --groups [] --origin o"}) {
    EXPECT_EQ(run("coneyctl " + line).code, ExitCode::kUsage) << line;
  }
}

}  // namespace
}  // namespace coney::cli
