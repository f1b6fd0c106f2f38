// The offsets and publishing ids that a stream keeps under names.
#include <fmt/format.h>

#include "mgmt-ui/cli/arguments/times.h"
#include "mgmt-ui/cli/command/node_report.h"
#include "mgmt-ui/cli/command/stream_actions.h"
#include "mgmt-ui/cli/commands/commands.h"
#include "persistence/groups/stream_tracking.h"

namespace coney::cli::stream_offsets {

namespace json = boost::json;

namespace {

constexpr std::array<std::string_view, 3> kKindsOfTracking{"all", "offset", "writer"};
constexpr std::array<std::string_view, 3> kTargets{"to", "offset", "time"};

std::ptrdiff_t count_given(const Arguments& arguments, std::span<const std::string_view> options) {
  return std::ranges::count_if(options, [&](auto option) { return arguments.has(option); });
}

Outcome list_tracking(Context& context) {
  const auto tracking = find_tracking(context, context.argument(0));
  if (!tracking) return tracking.error();
  if (tracking->is_null()) return error(ExitCode::kUnavailable, "The stream does not exist.");
  Table table{.columns = {"type", "name", "tracking_value"}, .rows = {}, .framed = true};
  const auto add = [&](std::string_view type, std::string_view field) {
    for (const auto& [name, value] : tracking->at(field).as_object())
      table.rows.push_back({{"type", type}, {"name", name}, {"tracking_value", value}});
  };
  if (!context.arguments.has("offset")) add("writer", "writers");
  if (!context.arguments.has("writer")) add("offset", "offsets");
  return table;
}

std::optional<std::string> check_tracking(const Arguments& arguments) {
  if (count_given(arguments, kKindsOfTracking) <= 1) return std::nullopt;
  return "Specify only one of --all, --offset, --writer.";
}

std::string offset_path(const Context& context) {
  return stream_path(context.vhost(), context.arguments.text_or("stream", ""),
                     {"offsets", context.arguments.text_or("reference", "")});
}

Result<bool> has_stored_offset(Context& context) {
  const auto tracking = find_tracking(context, context.arguments.text_or("stream", ""));
  if (!tracking) return tracking.error();
  if (tracking->is_null()) return error(ExitCode::kUnavailable, "The stream does not exist");
  return tracking->at("offsets").as_object().contains(context.arguments.text_or("reference", ""));
}

Outcome reset_offset(Context& context) {
  const auto is_stored = has_stored_offset(context);
  if (!is_stored) return is_stored.error();
  if (!*is_stored) {
    return error(ExitCode::kUnavailable,
                 "There is no stored offset for this reference, no need to reset");
  }
  const auto stored = context.node.put(offset_path(context), json::object{{"offset", 0}});
  if (!stored) return stored.error();
  return context.arguments.quiet() ? Outcome(Done{}) : Message{"Done"};
}

// REQUIRES: check_set() has passed.
json::object change_of(const Arguments& arguments) {
  if (const auto to = arguments.text("to")) return {{"to", *to}};
  if (const auto time = time_option(arguments, "time"))
    return {{"timestamp", std::max<std::int64_t>(*time, 0)}};
  return {{"offset", to_integer(arguments.text_or("offset", "")).value_or(0)}};
}

Outcome set_offset(Context& context) {
  const auto is_stored = has_stored_offset(context);
  if (!is_stored) return is_stored.error();
  const auto reply = context.node.send({.method = "PUT",
                                        .target = offset_path(context),
                                        .body = json::serialize(change_of(context.arguments))});
  if (!reply) return reply.error();
  const json::object changed = json::parse(reply->body).as_object();
  const json::value& previous = changed.at("previous_offset");
  return Document{changed,
                  fmt::format("The stored offset is {}; it was {}.", number_at(changed, "offset"),
                              previous.is_null() ? "not set" : json::serialize(previous))};
}

Outcome forget_offset(Context& context) {
  const auto is_stored = has_stored_offset(context);
  if (!is_stored) return is_stored.error();
  if (!*is_stored)
    return error(ExitCode::kDataError, "There is no stored offset for this reference");
  const auto removed = context.node.remove(offset_path(context));
  if (!removed) return removed.error();
  return Done{};
}

std::optional<std::string> check_reference(const Arguments& arguments) {
  if (arguments.text_or("reference", "").size() > StreamTracking::kLongestName)
    return "The reference is too long";
  return check_stream_and_reference(arguments);
}

std::optional<std::string> check_set(const Arguments& arguments) {
  if (count_given(arguments, kTargets) != 1) return "Specify one of --to, --offset, --time.";
  const std::string to = arguments.text_or("to", "next");
  if (to != "first" && to != "last" && to != "next") return "--to has to be first, last or next";
  if (to_integer(arguments.text_or("offset", "0")).value_or(-1) < 0)
    return "--offset has to be an integer from 0 to 9223372036854775807";
  if (arguments.has("time") && !time_option(arguments, "time"))
    return "--time has to be a time such as '2026-03-01 22:15', or a duration ago such as 15m";
  return check_reference(arguments);
}

std::string announce_tracking(const Context& context) {
  return fmt::format("Listing tracking information for stream {} ...", context.argument(0));
}

constexpr Option kTrackingOptions[] = {{"all", 0, Option::Kind::kFlag},
                                       {"offset", 0, Option::Kind::kFlag},
                                       {"writer", 0, Option::Kind::kFlag}};
constexpr Option kReferenceOptions[] = {{"stream"}, {"reference"}};
constexpr Option kSetOptions[] = {{"stream"}, {"reference"}, {"to"}, {"offset"}, {"time"}};
constexpr std::string_view kUsage = "--stream <stream> --reference <reference> [--vhost <vhost>]";

constexpr Command kCommands[] = {
    {.name = "forget_stream_offset",
     .usage = kUsage,
     .help = "Removes the offset that a consumer has stored",
     .run = forget_offset,
     .announce = [](const Context&) { return std::string("Forgetting stored offset ..."); },
     .options = kReferenceOptions,
     .check = check_reference},
    {.name = "list_stream_tracking",
     .usage = "<stream> [--all | --offset | --writer] [--vhost <vhost>]",
     .help = "Lists the stored offsets and the publishing ids of a stream",
     .min_arguments = 1,
     .max_arguments = 1,
     .run = list_tracking,
     .announce = announce_tracking,
     .options = kTrackingOptions,
     .check = check_tracking},
    {.name = "reset_offset",
     .usage = kUsage,
     .help = "Sets the offset that a consumer has stored to 0",
     .run = reset_offset,
     .announce = [](const Context&) { return std::string("Resetting stored offset ..."); },
     .options = kReferenceOptions,
     .check = check_reference},
    {.name = "set_stream_offset",
     .usage = "--stream <stream> --reference <reference> (--to first|last|next | --offset <offset> "
              "| --time <time>) [--vhost <vhost>]",
     .help = "Stores an offset for a consumer, or makes it resume at a message or a time",
     .run = set_offset,
     .announce = [](const Context&) { return std::string("Setting stored offset ..."); },
     .options = kSetOptions,
     .check = check_set},
};

}  // namespace

}  // namespace coney::cli::stream_offsets

std::span<const coney::cli::Command> coney::cli::stream_offset_commands() {
  return stream_offsets::kCommands;
}
