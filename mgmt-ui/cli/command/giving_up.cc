#include "mgmt-ui/cli/command/giving_up.h"

#include <istream>
#include <ostream>

#include "mgmt-ui/cli/command/node_replicas.h"
#include "mgmt-ui/cli/command/node_report.h"

namespace coney::cli {
namespace {

// Empty if no queue suffers.
std::string losses_text(const boost::json::value& answer) {
  const std::string unknown = "It is not known which queues need the node: ";
  if (!answer.is_object()) return unknown + "this version of the broker cannot tell";
  if (answer.get_object().contains("unknown"))
    return unknown + text_at(answer.get_object(), "unknown");
  QueueTroubles losses;
  for (const boost::json::value& row : answer.at("queues").as_array()) {
    losses[queue_name_of(row.as_object())] = row.at("loses") == "last_copy"
                                                 ? "loses its last copy, and its messages with it"
                                                 : "loses its majority, and may lose messages";
  }
  return losses.empty() ? "" : troubles_text("These queues need the node:", losses);
}

}  // namespace

bool is_confirmed(Context& context, std::ostream& out) {
  if (context.arguments.has("yes")) return true;
  out << "\nType 'yes' to continue: " << std::flush;
  std::string answer;
  return std::getline(context.input, answer) && answer == "yes";
}

std::optional<Failure> announce_losses(Context& context, const std::string& path) {
  const auto answer = context.node.get_if_allowed(path);
  if (!answer) return answer.error();
  const std::string text = losses_text(*answer);
  if (text.empty()) return std::nullopt;
  if (context.arguments.has("if-safe"))
    return error(ExitCode::kUnavailable, "Nothing was changed. " + text);
  context.progress << text << '\n' << std::flush;
  if (!context.can_ask || is_confirmed(context, context.progress)) return std::nullopt;
  return error(ExitCode::kUsage, "nothing was changed");
}

}  // namespace coney::cli
