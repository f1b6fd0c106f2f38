// Watch live: the way of matching messages through the cluster.
#include <fmt/format.h>

#include <ostream>
#include <set>
#include <thread>

#include "mgmt-ui/cli/arguments/times.h"
#include "mgmt-ui/cli/commands/commands.h"
#include "mgmt-ui/cli/output/cell_text.h"
#include "mgmt-ui/features/messages/watch/fields.h"

namespace coney::cli::watch {
namespace {

namespace json = boost::json;
using management::watch::text_at;

constexpr Option kOptions[] = {{"no-wait", 0, Option::Kind::kFlag},
                               {"duration"},
                               {"message-id"},
                               {"correlation-id"},
                               {"header"},
                               {"exchange"},
                               {"routing-key"},
                               {"text"}};
constexpr auto kWaitOption = std::span(kOptions).first(1);
constexpr auto kFilterOptions = std::span(kOptions).subspan(2);

std::optional<std::int64_t> seconds_of(const Arguments& given) {
  return parse_duration(given.text_or("duration", "60s"));
}

std::optional<std::string> check_duration(const Arguments& given) {
  if (seconds_of(given)) return std::nullopt;
  return "--duration must look like 30s, 10m or 1h";
}

json::object order_of(const Arguments& given) {
  json::object order{{"seconds", seconds_of(given).value_or(0)}};
  for (const Option& option : kFilterOptions) {
    std::string field(option.name);
    std::ranges::replace(field, '-', '_');
    if (const auto value = given.text(option.name)) order[field] = *value;
  }
  return order;
}

json::object row_of(const json::value& event) {
  const std::int64_t time = event.at("time_us").as_int64() / 1000;
  const json::object& message = event.at("message").as_object();
  json::object row = event.as_object();
  row["time"] = fmt::format("{}.{:03}", local_time(time), time % 1000);
  for (const char* name : {"fingerprint", "correlation_id", "message_id"}) {
    if (message.contains(name)) row["message"] = message.at(name);
  }
  return row;
}

// Prints events as they come. With --formatter, it collects them for the end.
class Printer {
 public:
  explicit Printer(Context& context) : context_(context) {}

  void take(const json::value& page) {
    for (const json::value& event : page.at("events").as_array()) {
      const std::string_view once = text_at(event.as_object(), "once");
      if (once.empty() || said_.emplace(once).second) print(event);
    }
    context_.output << std::flush;
    for (const json::value& gap : page.at("gaps").as_array()) {
      if (said_.insert(cell_text(gap)).second) context_.progress << cell_text(gap) << "\n";
    }
  }

  Outcome finish() {
    if (!context_.arguments.has("formatter")) return Done{};
    std::ranges::stable_sort(
        events_, {}, [](const json::value& event) { return event.at("time_us").as_int64(); });
    if (context_.arguments.text("formatter") == "json") return Document{events_, ""};
    Table table{{"time", "node", "message", "kind", "queue", "text"}, {}};
    std::ranges::transform(events_, std::back_inserter(table.rows), row_of);
    return table;
  }

 private:
  void print(const json::value& event) {
    if (context_.arguments.has("formatter")) return events_.push_back(event);
    const json::object row = row_of(event);
    for (const char* column : {"time", "node", "message"})
      context_.output << cell_text(row.at(column)) << "\t";
    context_.output << cell_text(row.at("text")) << "\n";
  }

  Context& context_;
  std::set<std::string> said_;
  json::array events_;
};

// Behind a load balancer, another node answers soon after a failure.
Outcome follow(Context& context, std::string_view id) {
  constexpr int kMostFailures = 20;
  const std::string path = api_path({"coney", "watches", context.vhost(), id});
  Printer printer(context);
  std::string cursor;
  for (int failures = 0;;) {
    const auto page = context.node.get(path + cursor);
    if (!page && (cursor.empty() || ++failures == kMostFailures)) return page.error();
    if (page) {
      failures = 0;
      printer.take(*page);
      cursor = fmt::format("?{}", text_at(page->as_object(), "next"));
      if (page->at("more").as_bool()) continue;
      if (page->at("state") != "running" || context.arguments.has("no-wait"))
        return printer.finish();
    }
    std::this_thread::sleep_for(std::chrono::milliseconds(500));
  }
}

Outcome watch_messages(Context& context) {
  const auto started = context.node.post(api_path({"coney", "watches", context.vhost()}),
                                         order_of(context.arguments));
  if (!started) return started.error();
  const std::string id(text_at(started->as_object(), "id"));
  if (context.arguments.has("no-wait")) return Document{*started, id};
  if (!context.arguments.quiet())
    context.progress << fmt::format("The watch {} runs for {} s ...\n", id,
                                    started->at("seconds").as_int64());
  return follow(context, id);
}

Outcome show_watch(Context& context) {
  return follow(context, context.argument(0));
}

Outcome list_watches(Context& context) {
  auto rows = context.node.list(api_path({"coney", "watches", context.vhost()}));
  if (!rows) return rows.error();
  for (json::object& row : *rows) row["started_at"] = local_time(row["started_at"].as_int64());
  return Table{{"id", "started_at", "seconds", "user", "state", "filter"}, std::move(*rows)};
}

Outcome stop_watch(Context& context) {
  const auto stopped = context.node.post(
      api_path({"coney", "watches", context.vhost(), context.argument(0), "stop"}), json::object());
  if (!stopped) return stopped.error();
  return Document{*stopped, "The watch has ended"};
}

constexpr Command kCommands[] = {
    {.name = "watch_messages",
     .usage = "[--vhost <vhost>] [--message-id <id>] [--correlation-id <id>] [--header "
              "<name>[=<value>]] [--exchange <name>] [--routing-key <key>] [--text <text>] "
              "[--duration <duration>] [--no-wait]",
     .help = "Prints the way of matching messages through the cluster",
     .run = watch_messages,
     .options = kOptions,
     .check = check_duration},
    {.name = "list_watches",
     .usage = "[--vhost <vhost>]",
     .help = "Lists the running and recent watches",
     .run = list_watches},
    {.name = "show_watch",
     .usage = "[--vhost <vhost>] <id> [--no-wait]",
     .help = "Prints the events of a watch until it ends",
     .min_arguments = 1,
     .max_arguments = 1,
     .run = show_watch,
     .options = kWaitOption},
    {.name = "stop_watch",
     .usage = "[--vhost <vhost>] <id>",
     .help = "Ends a watch before its time",
     .min_arguments = 1,
     .max_arguments = 1,
     .run = stop_watch},
};

}  // namespace
}  // namespace coney::cli::watch

std::span<const coney::cli::Command> coney::cli::watch_commands() {
  return watch::kCommands;
}
