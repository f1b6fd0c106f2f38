// The inbox of failed messages: its groups, their messages, and what can be done with them.
#include <fmt/format.h>

#include <fstream>

#include "mgmt-ui/base/http/base64.h"
#include "mgmt-ui/base/http/request.h"
#include "mgmt-ui/cli/arguments/times.h"
#include "mgmt-ui/cli/command/json_argument.h"
#include "mgmt-ui/cli/command/replay_run.h"
#include "mgmt-ui/cli/commands/commands.h"

namespace coney::cli::failed_messages {

namespace json = boost::json;

namespace {

constexpr Option kDryRun{"dry-run", 0, Option::Kind::kFlag},
    kNoWait{"no-wait", 0, Option::Kind::kFlag};
constexpr Option kListOptions[] = {{"all-vhosts", 0, Option::Kind::kFlag}, {"scan"}, {"before"}};
constexpr Option kShowOptions[] = {{"limit"}, {"before"}, {"truncate"}};
constexpr Option kSendOptions[] = {
    {"to"},  {"edit"}, {"body-file"}, {"rate"}, {"reset-retries", 0, Option::Kind::kFlag},
    kDryRun, kNoWait};
constexpr Option kDiscardOptions[] = {kDryRun, kNoWait};

std::string parameter(std::string_view name, std::string_view value) {
  return fmt::format("{}={}&", name, management::percent_encode(value));
}

std::string query_of(const Context& context, std::span<const Option> options) {
  std::string query = "?";
  for (const Option& option : options) {
    const auto value = context.arguments.text(option.name);
    if (value && option.kind == Option::Kind::kText) query += parameter(option.name, *value);
  }
  return query;
}

std::string queue_path(const Context& context) {
  return api_path({"coney", "failed-messages", context.vhost(), context.argument(0)});
}

void add_rows(Table& table, const json::value& rows) {
  for (const json::value& each : rows.as_array()) {
    json::value& time = table.rows.emplace_back(each.as_object())["failed_at"];
    time = time.is_int64() ? local_time(time.get_int64()) : "";
  }
}

void warn_of_partial(Context& context, const json::value& queue) {
  context.progress << fmt::format("Warning: queue {} in vhost {} was not read completely ({}).",
                                  json::serialize(queue.at("queue")),
                                  json::serialize(queue.at("vhost")),
                                  queue.at("why").as_string().c_str());
  if (const json::string* before = queue.at("before").if_string())
    context.progress << " For its older messages, name it and add --before " << before->c_str();
  context.progress << '\n';
}

Outcome list_groups(Context& context) {
  const bool is_everywhere = context.arguments.has("all-vhosts");
  std::string target = is_everywhere ? api_path({"coney", "failed-messages"})
                                     : api_path({"coney", "failed-messages", context.vhost()});
  target += query_of(context, kListOptions);
  if (context.count() != 0) target += parameter("queue", context.argument(0));
  Table table{
      {"origin", "reason", "cause", "messages", "failed_at", "obstacle", "queue", "selection"}, {}};
  if (is_everywhere) table.columns.insert(table.columns.begin(), "vhost");
  for (std::string cursor;;) {
    const auto page = context.node.get(target + cursor);
    if (!page) return page.error();
    add_rows(table, page->at("groups"));
    for (const json::value& queue : page->at("partial").as_array()) warn_of_partial(context, queue);
    if (page->at("next").is_null()) return table;
    cursor = parameter("after", page->at("next").as_string());
  }
}

Outcome show_messages(Context& context) {
  const auto page = context.node.get(queue_path(context) + query_of(context, kShowOptions) +
                                     parameter("selection", context.argument(1)));
  if (!page) return page.error();
  Table table{{"selection", "failed_at", "error", "payload", "payload_encoding",
               "payload_truncated", "properties"},
              {}};
  add_rows(table, page->at("messages"));
  if (const json::string* before = page->at("before").if_string())
    context.progress << "For older messages, add --before " << before->c_str() << '\n';
  return table;
}

json::object order_of(const Context& context) {
  json::object order{{"selection", context.argument(1)},
                     {"dry_run", context.arguments.has("dry-run")}};
  for (const char* name : {"to", "rate"}) {
    if (const auto value = context.arguments.text(name)) order[name] = *value;
  }
  return order;
}

Result<json::value> edit_of(const Arguments& arguments) {
  constexpr std::streamsize kLargestBody = std::streamsize{2} << 20;
  auto edit = parse_json_argument(arguments.text_or("edit", "{}"));
  const auto path = arguments.text("body-file");
  if (!edit || !edit->is_object() || !path) return edit;
  std::ifstream file(*path, std::ios::binary);
  std::string body(kLargestBody + 1, '\0');
  if (!file.read(body.data(), kLargestBody + 1).eof())
    return error(ExitCode::kNoInput, *path + " cannot be read, or is larger than 2 MiB");
  body.resize(static_cast<std::size_t>(file.gcount()));
  edit->get_object()["body_base64"] = management::encode_base64(body);
  return edit;
}

Outcome send_back(Context& context) {
  const auto edit = edit_of(context.arguments);
  if (!edit) return edit.error();
  json::object order = order_of(context);
  order["edit"] = *edit;
  if (context.arguments.has("reset-retries")) order["reset_retries"] = true;
  return run_replay(context, queue_path(context) + "/send-back", order);
}

Outcome discard(Context& context) {
  return run_replay(context, queue_path(context) + "/discard", order_of(context));
}

constexpr Command of_selection(std::string_view name, std::string_view usage, std::string_view help,
                               Outcome (*run)(Context&), std::span<const Option> options) {
  return {.name = name,
          .usage = usage,
          .help = help,
          .min_arguments = 2,
          .max_arguments = 2,
          .run = run,
          .options = options,
          .timeout = 86'400};
}

constexpr Command kCommands[] = {
    {.name = "list_failed_messages",
     .usage = "[--vhost <vhost> | --all-vhosts] [<queue>] [--scan <messages>] [--before <cursor>]",
     .help = "Groups the failed messages of all queues by cause",
     .max_arguments = 1,
     .run = list_groups,
     .options = kListOptions,
     .timeout = 600},
    of_selection("show_failed_messages",
                 "[--vhost <vhost>] <queue> <selection> [--limit <messages>] [--before <cursor>] "
                 "[--truncate <bytes>]",
                 "Shows the failed messages of a group, newest first", show_messages, kShowOptions),
    of_selection("send_back_failed_messages",
                 "[--vhost <vhost>] <queue> <selection> [--edit <json>] [--body-file <path>] [--to "
                 "<queue>] [--reset-retries] [--rate <messages a second>] [--dry-run] [--no-wait]",
                 "Sends failed messages back to the queue where they first failed", send_back,
                 kSendOptions),
    of_selection("discard_failed_messages",
                 "[--vhost <vhost>] <queue> <selection> [--dry-run] [--no-wait]",
                 "Deletes a group of failed messages, or a single one", discard, kDiscardOptions),
};

}  // namespace

}  // namespace coney::cli::failed_messages

std::span<const coney::cli::Command> coney::cli::failed_message_commands() {
  return failed_messages::kCommands;
}
