#include <fmt/format.h>

#include "mgmt-ui/base/http/request.h"
#include "mgmt-ui/cli/command/waiting.h"
#include "mgmt-ui/cli/commands/commands.h"

// Messages of a queue to another one or to an exchange, and delayed ones on their way or away,
// request after request.

namespace coney::cli::move_messages {

namespace json = boost::json;

namespace {

constexpr std::int64_t kAtOnce = 20'000;  // by one request

// The first four are not for delayed messages.
constexpr Option kOptions[] = {{"exchange"},
                               {"routing-key"},
                               {"min-age"},
                               {"max-age"},
                               {"count"},
                               {"key"},
                               {"header"},
                               {"property"},
                               {"body"},
                               {"regex", 0, Option::Kind::kFlag},
                               {"dry-run", 0, Option::Kind::kFlag}};

struct Filter {
  std::string_view option, parameter;
};
constexpr Filter kFilters[] = {{"key", "routing_key"},   {"header", "header"},
                               {"property", "property"}, {"body", "body"},
                               {"min-age", "min_age"},   {"max-age", "max_age"}};

// How the report begins.
struct Verb {
  std::string_view done, dry;
};

std::string with_filters(const Context& context, std::string path) {
  path += "?scan=100000";
  for (const Filter& each : kFilters) {
    const auto text = context.arguments.text(each.option);
    if (text) path += fmt::format("&{}={}", each.parameter, management::percent_encode(*text));
  }
  if (context.arguments.has("regex")) path += "&use_regex=true";
  return path;
}

json::object destination_of(const Context& context) {
  json::object body;
  if (context.count() == 2) body["destination_queue"] = context.argument(1);
  if (const auto exchange = context.arguments.text("exchange")) body["exchange"] = *exchange;
  if (const auto key = context.arguments.text("routing-key")) body["routing_key"] = *key;
  if (context.arguments.has("dry-run")) body["dry_run"] = true;
  return body;
}

constexpr const char* kCounts[] = {"matched",  "bytes",          "moved",  "unroutable",
                                   "rejected", "left_meanwhile", "scanned"};

std::int64_t number_in(const json::object& object, const char* name) {
  const json::value* value = object.if_contains(name);
  return value && value->is_int64() ? value->get_int64() : 0;
}

const char* reason_text(std::string_view stopped) {
  if (stopped == "rejected") return "the destination is full or is rejecting messages";
  if (stopped == "destination_gone") return "the destination no longer exists";
  if (stopped == "source_gone") return "the source queue no longer exists";
  if (stopped == "source_unavailable") return "the source queue has no leader or is unreachable";
  if (stopped == "alarm") return "a memory or disk alarm is blocking publishers";
  if (stopped == "login_backend_failure") return "the login backend does not answer";
  if (stopped == "in_use") return "another move from this queue is in progress";
  return "publishing to the destination is not permitted";
}

Outcome report(const Context& context, Verb verb, const json::object& total,
               std::string_view stopped) {
  const bool dry = context.arguments.has("dry-run");
  std::string text = fmt::format("{} {} of {} messages", dry ? verb.dry : verb.done,
                                 number_in(total, "moved"), number_in(total, "matched"));
  const auto add = [&](const char* count, std::string_view what) {
    if (number_in(total, count) != 0) text += fmt::format(", {} {}", number_in(total, count), what);
  };
  add("unroutable", "were unroutable and remain in the queue");
  add("rejected", "were rejected and remain in the queue");
  add("left_meanwhile", "had already left the source queue");
  if (stopped.empty()) return Document{total, text};
  return Failure{ExitCode::kUnavailable, fmt::format("Error:\n{}: {}", reason_text(stopped), text),
                 total};
}

Outcome repeat(Context& context, Verb verb, const std::string& request) {
  std::int64_t left = to_integer(context.arguments.text_or("count", "")).value_or(INT64_MAX);
  json::object body = destination_of(context), total;
  for (const char* count : kCounts) total[count] = 0;
  std::string from;
  Waiting waiting(context.progress, "Moving messages", context.interactive);
  while (left > 0) {
    body["count"] = std::min(left, kAtOnce);
    std::string path = with_filters(context, request);
    if (!from.empty()) path += "&from=" + management::percent_encode(from);
    auto moved = context.node.post(path, body);
    if (!moved) return moved.error();
    if (!moved->is_object())
      return error(ExitCode::kDataError, "the node's response is not a JSON object");
    const json::object& counts = moved->get_object();
    for (const char* count : kCounts) {
      total[count] = number_in(total, count) + number_in(counts, count);
    }
    left -= number_in(counts, "matched");
    const json::value* stopped = counts.if_contains("stopped");
    if (stopped && stopped->is_string()) {
      return report(context, verb, total, std::string_view(stopped->get_string()));
    }
    const json::value* next = counts.if_contains("next");
    if (!next || !next->is_string()) break;
    from = std::string(next->get_string());
  }
  return report(context, verb, total, {});
}

Outcome move_messages(Context& context) {
  return repeat(context, {"Moved", "Would move"},
                api_path({"coney", "queues", context.vhost(), context.argument(0), "move"}));
}
Outcome send_delayed(Context& context) {
  return repeat(context, {"Sent", "Would send"},
                api_path({"coney", "delayed", context.vhost(), context.argument(0), "send"}));
}
Outcome cancel_delayed(Context& context) {
  return repeat(context, {"Cancelled", "Would cancel"},
                api_path({"coney", "delayed", context.vhost(), context.argument(0), "cancel"}));
}
Outcome list_delayed(Context& context) {
  auto rows = context.node.list(api_path({"coney", "delayed", context.vhost()}));
  if (!rows) return rows.error();
  return Table{{"exchange", "messages", "queue"}, std::move(*rows)};
}

std::optional<std::string> check_count(const Arguments& arguments) {
  const auto count = arguments.text("count");
  if (!count) return std::nullopt;
  const auto number = to_integer(*count);
  if (number && *number > 0) return std::nullopt;
  return "--count must be a positive number";
}

std::optional<std::string> check(const Arguments& arguments) {
  if (arguments.positional().size() == 2 ? arguments.has("exchange") : !arguments.has("exchange")) {
    return "specify either a destination queue or --exchange";
  }
  return check_count(arguments);
}

std::string announce(const Context& context) {
  const std::string to = context.count() == 2
                             ? fmt::format("queue '{}'", context.argument(1))
                             : fmt::format("exchange '{}'", *context.arguments.text("exchange"));
  return fmt::format("Moving messages of queue '{}' in vhost '{}' to {} ...", context.argument(0),
                     context.vhost(), to);
}

constexpr Command of_delayed(std::string_view name, std::string_view help,
                             Outcome (*run)(Context&)) {
  return {.name = name,
          .usage =
              "[--vhost <vhost>] <exchange> [--count <number>] [--key <routing key>] [--header "
              "<name[=value]>] [--property <name[=value]>] [--body <text>] [--regex] [--dry-run] "
              "[--timeout <timeout>]",
          .help = help,
          .min_arguments = 1,
          .max_arguments = 1,
          .run = run,
          .options = std::span(kOptions).subspan(4),
          .check = check_count,
          .timeout = 600};
}

constexpr Command kCommands[] = {
    {.name = "list_delayed",
     .usage = "[--vhost <vhost>] [--no-table-headers]",
     .help = "Counts the delayed messages of each exchange, and names the queue to browse",
     .run = list_delayed},
    of_delayed("send_delayed",
               "Immediately routes an exchange's delayed messages, or those that match the filters",
               send_delayed),
    of_delayed("cancel_delayed",
               "Drops an exchange's delayed messages, or those that match the filters",
               cancel_delayed),
    {.name = "move_messages",
     .usage = "[--vhost <vhost>] <queue> <destination_queue> | --exchange <exchange> "
              "[--routing-key <key>] [--count <number>] [--key <routing key>] "
              "[--header <name[=value]>] [--property <name[=value]>] [--body <text>] [--regex] "
              "[--min-age <seconds>] [--max-age <seconds>] [--dry-run] [--timeout <timeout>]",
     .help = "Moves a queue's messages, or those that match the filters, to a queue or an exchange",
     .min_arguments = 1,
     .max_arguments = 2,
     .run = move_messages,
     .announce = announce,
     .options = kOptions,
     .check = check,
     .timeout = 600},
};

}  // namespace

}  // namespace coney::cli::move_messages

std::span<const coney::cli::Command> coney::cli::move_commands() {
  return move_messages::kCommands;
}
