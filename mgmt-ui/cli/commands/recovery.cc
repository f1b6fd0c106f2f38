#include <fmt/format.h>
#include <fmt/ranges.h>

#include <filesystem>
#include <ostream>

#include "mgmt-ui/base/body/majority_loss.h"
#include "mgmt-ui/cli/command/columns.h"
#include "mgmt-ui/cli/command/giving_up.h"
#include "mgmt-ui/cli/command/node_report.h"
#include "mgmt-ui/cli/commands/commands.h"

// What is left to do when most nodes of a cluster are lost for good.

namespace coney::cli::recovery {

namespace json = boost::json;

namespace {

constexpr Option kYesOption[] = {{"yes", 0, Option::Kind::kFlag}};
constexpr const char* kPath = "/api/coney/majority";

// A node whose app is stopped answers. Of one that has ended there is the directory, which stays
// locked until this goes.
class Survivor {
 public:
  static Result<Survivor> find(Context& context) {
    auto node = context.node.get("/api/coney/node");
    if (node) return Survivor(&context.node, std::nullopt);
    std::error_code error_code;
    const std::filesystem::path& path = context.data_directory;
    if (path.empty() || !std::filesystem::exists(path / "cluster.sqlite", error_code)) {
      return node.error();
    }
    auto data = DataDirectory::open(path);
    if (!data) return error(ExitCode::kUnavailable, data.error().message);
    return Survivor(nullptr, std::move(*data));
  }

  Result<json::object> look() {
    if (node_) {
      auto found = node_->get(kPath);
      if (!found) return found.error();
      return std::move(found->as_object());
    }
    auto found = look_at_majority(*data_);
    if (const auto* failure = std::get_if<std::string>(&found)) return refused(*failure);
    return management::majority_loss_json(std::get<MajorityLoss>(found));
  }

  std::optional<Failure> go_on_alone() {
    if (node_) {
      auto name = node_->name();
      if (!name) return name.error();
      auto done = node_->post(kPath, json::object{{"node", *name}});
      return done ? std::nullopt : std::optional(done.error());
    }
    const auto failure = recover_majority(*data_);
    return failure ? std::optional(refused(*failure)) : std::nullopt;
  }

  bool is_running() const { return node_ != nullptr; }

 private:
  Survivor(Node* node, std::optional<DataDirectory> data) : node_(node), data_(std::move(data)) {}
  static Failure refused(const std::string& why) { return error(ExitCode::kUnavailable, why); }

  Node* node_;  // null: it has ended
  std::optional<DataDirectory> data_;
};

std::string names(const json::value& nodes) {
  std::vector<std::string> list;
  for (const json::value& node : nodes.as_array()) list.emplace_back(node.as_string());
  return fmt::format("{}", fmt::join(list, ", "));
}

void print_queues(std::ostream& out, const json::object& loss, bool lost, std::string_view title) {
  bool is_first = true;
  for (const json::value& each : loss.at("queues").as_array()) {
    const json::object& queue = each.as_object();
    if (queue.at("lost") != json::value(lost)) continue;
    if (std::exchange(is_first, false)) out << '\n' << title << "\n\n";
    out << fmt::format("  queue '{}' in vhost '{}'", text_at(queue, "name"),
                       text_at(queue, "vhost"));
    if (!lost) out << fmt::format(": {} messages on this node", number_at(queue, "messages"));
    out << '\n';
  }
}

void print(std::ostream& out, const json::object& loss) {
  out << "These nodes will be removed from the cluster. They can rejoin only with an empty data "
         "directory:\n\n  "
      << names(loss.at("nodes")) << '\n';
  print_queues(out, loss, true,
               "These queues will be lost with all their messages, because this node has no "
               "replica of them:");
  print_queues(out, loss, false,
               "These queues will keep the messages that this node has. Messages that the other "
               "nodes confirmed without\nthis node will be lost. Their number is unknown; it is "
               "zero if this node was up to date.");
  out << std::flush;
}

Outcome recover(Context& context) {
  auto survivor = Survivor::find(context);
  if (!survivor) return survivor.error();
  auto loss = survivor->look();
  if (!loss) return loss.error();
  if (!context.arguments.quiet()) print(context.output, *loss);
  if (!is_confirmed(context, context.output)) return error(ExitCode::kUsage, "nothing was changed");
  if (auto failure = survivor->go_on_alone()) return *failure;
  return Message{survivor->is_running() ? "Done. Start the node with 'coneyctl start_app'."
                                        : "Done. Start the node."};
}

constexpr Command kCommands[] = {
    {.name = "recover_majority",
     .usage = "[--yes]",
     .help = "Lets a stopped node continue alone after the permanent loss of most of its cluster; "
             "shows what would be lost and asks for confirmation",
     .run = recover,
     .options = kYesOption,
     .waits_for_node = true},
};

}  // namespace

}  // namespace coney::cli::recovery

std::span<const coney::cli::Command> coney::cli::recovery_commands() {
  return recovery::kCommands;
}
