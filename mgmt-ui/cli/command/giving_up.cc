#include "mgmt-ui/cli/command/giving_up.h"

#include <istream>
#include <ostream>

#include "mgmt-ui/cli/command/node_replicas.h"
#include "mgmt-ui/cli/command/node_report.h"

namespace coney::cli {
namespace {

constexpr const char* kLosesLastCopy = "loses its last copy, and its messages with it";

std::string losses_text(const QueueTroubles& losses) {
  return losses.empty() ? "" : troubles_text("These queues need the node:", losses);
}

// Empty if no queue suffers.
std::string losses_text(const boost::json::value& answer) {
  const std::string unknown = "It is not known which queues need the node: ";
  if (!answer.is_object()) return unknown + "this version of the broker cannot tell";
  if (answer.get_object().contains("unknown"))
    return unknown + text_at(answer.get_object(), "unknown");
  QueueTroubles losses;
  for (const boost::json::value& row : answer.at("queues").as_array()) {
    losses[queue_name_of(row.as_object())] = row.at("loses") == "last_copy"
                                                 ? kLosesLastCopy
                                                 : "loses its majority, and may lose messages";
  }
  return losses_text(losses);
}

std::optional<Failure> announce(Context& context, const std::string& text) {
  if (text.empty()) return std::nullopt;
  if (context.arguments.has("if-safe"))
    return error(ExitCode::kUnavailable, "Nothing was changed. " + text);
  context.progress << text << '\n' << std::flush;
  if (!context.can_ask || is_confirmed(context, context.progress)) return std::nullopt;
  return error(ExitCode::kUsage, "nothing was changed");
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
  return announce(context, losses_text(*answer));
}

std::optional<Failure> announce_loss_of_all(Context& context) {
  const auto queues = context.node.list("/api/queues?columns=name,vhost,durable");
  if (!queues) return queues.error();
  QueueTroubles losses;
  for (const boost::json::object& queue : *queues) {
    if (queue.at("durable") == true) losses[queue_name_of(queue)] = kLosesLastCopy;
  }
  return announce(context, losses_text(losses));
}

}  // namespace coney::cli
