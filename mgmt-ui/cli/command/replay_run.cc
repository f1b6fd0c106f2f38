#include "mgmt-ui/cli/command/replay_run.h"

#include <fmt/format.h>

#include <ostream>
#include <thread>

namespace coney::cli {

namespace json = boost::json;

namespace {

std::string replay_progress(const json::value& replay) {
  const std::int64_t total = replay.at("total").as_int64();
  const json::value* flag = replay.as_object().if_contains("discards");  // 0.3.0 lacks it.
  const bool discards = flag && *flag == true;
  if (replay.at("dry_run").as_bool())
    return fmt::format("Would {} {} messages", discards ? "discard" : "send back", total);
  return fmt::format("{} {} of {} messages", discards ? "Discarded" : "Sent back",
                     replay.at("moved").as_int64(), total);
}

Outcome replay_report(const json::value& replay) {
  std::string text = replay_progress(replay);
  for (const json::value& group : replay.at("staying").as_array()) {
    text +=
        fmt::format("\nMessages from {} that stay: {} ({})", json::serialize(group.at("origin")),
                    group.at("messages").as_int64(), group.at("obstacle").as_string().c_str());
  }
  if (replay.at("state") == "finished") {
    const bool has_failed = replay.at("dry_run") == false && replay.at("moved") == 0 &&
                            !replay.at("staying").as_array().empty();
    if (has_failed) return Failure{ExitCode::kUnavailable, "Error:\n" + text, replay};
    return Document{replay, text};
  }
  if (replay.at("stopped") == "changed")
    text = "The queue has changed since it was listed, so nothing was touched. List it again.";
  const json::value& cause = replay.at(replay.at("stopped") == "" ? "state" : "stopped");
  return Failure{
      ExitCode::kUnavailable,
      fmt::format("Error:\nthe replay has ended early ({})\n{}", cause.as_string().c_str(), text),
      replay};
}

}  // namespace

Outcome run_replay(Context& context, const std::string& path, const json::object& order) {
  const auto started = context.node.post(path, order);
  if (!started) return started.error();
  if (context.arguments.has("no-wait"))
    return Document{*started, "The replay has started; see list_replays"};
  for (;;) {
    std::this_thread::sleep_for(std::chrono::milliseconds(250));
    const auto all = context.node.list(
        api_path({"coney", "queues", context.vhost(), context.argument(0), "replays"}));
    if (!all) return all.error();
    const auto own = std::ranges::find_if(
        *all, [&](const json::object& one) { return one.at("id") == started->at("id"); });
    if (own == all->end())
      return error(ExitCode::kUnavailable,
                   "the replay's node has stopped or cannot be reached; the remaining messages are "
                   "still in the queue");
    const bool runs = own->at("state") == "counting" || own->at("state") == "running";
    if (context.interactive)
      context.progress << "\r\x1b[K" << (runs ? replay_progress(*own) : "") << std::flush;
    if (!runs) return replay_report(*own);
  }
}

}  // namespace coney::cli
