// The offsets and publishing ids that a stream keeps under names, and changes of the offsets.

#include <fmt/format.h>

#include "broker/topology/definitions/argument_json.h"
#include "mgmt-ui/base/body/json_body.h"
#include "mgmt-ui/features/streams/route_list.h"
#include "mgmt-ui/features/streams/stream_use.h"

namespace coney::management {

namespace json = boost::json;

namespace {

json::object tracked_by_name(const std::vector<TrackedValue>& values) {
  json::object by_name;
  for (const TrackedValue& each : values) by_name[json_text(each.name)] = each.value;
  return by_name;
}

Answer tracking_answer(const StreamAnswer& found) {
  return json_answer(json::object{{"offsets", tracked_by_name(found.offsets)},
                                  {"writers", tracked_by_name(found.publishers)}});
}

// Nothing can be tracked before all nodes are upgraded, and `stream_status --tracking` has to work.
Reply show_stream_tracking(Call& call) {
  if (auto refusal = check_stream_rights(call, {Access::kRead})) return std::move(*refusal);
  if (!call.services.has_stream_calls()) return tracking_answer({});
  return ask_stream(call, {InspectStream{}}, tracking_answer);
}

json::value offset_or_null(std::optional<std::uint64_t> offset) {
  return offset ? json::value(*offset) : json::value();
}

void audit_offset_change(const Call& call, std::optional<std::uint64_t> before,
                         std::optional<std::uint64_t> after) {
  call.services.audit({.actor = call.actor(),
                       .kind = "queue",
                       .action = after ? "offset_set" : "offset_forgotten",
                       .vhost = call.name("vhost"),
                       .name = call.name("name"),
                       .related = call.name("reference"),
                       .reason = std::string(call.request.header("x-reason")),
                       .add_details = [before, after](json::object& details) {
                         details["before"] = json::object{{"offset", offset_or_null(before)}};
                         details["after"] = json::object{{"offset", offset_or_null(after)}};
                       }});
}

Reply store_stream_offset(Call& call, std::uint64_t offset) {
  const StoreOffset store{call.name("reference"), offset};
  return ask_stream(call, {store}, [&call, offset](const StreamAnswer& stored) {
    audit_offset_change(call, stored.value, offset);
    return json_answer(
        json::object{{"offset", offset}, {"previous_offset", offset_or_null(stored.value)}});
  });
}

// An empty stream takes the offset 0 too, because RabbitMQ's reset_offset stores it there.
Reply store_existing_offset(Call& call, std::uint64_t offset) {
  const FindStart end{{StreamStart::Kind::kNext}};
  return ask_stream(call, {end}, [&call, offset](const StreamAnswer& found) -> Reply {
    if (offset == 0 || offset < found.extent.end) return store_stream_offset(call, offset);
    return bad_request(json::string(
        fmt::format("The offset {} is beyond the end of the stream, whose next message gets the "
                    "offset {}",
                    offset, found.extent.end)));
  });
}

// A consumer resumes behind its stored offset.
Reply store_offset_before(Call& call, std::uint64_t offset) {
  if (offset != 0) return store_stream_offset(call, offset - 1);
  return bad_request(
      "No stored offset makes a consumer resume with the message at offset 0. Forget the offset "
      "instead (forget_stream_offset), and let the consumer start at first");
}

// The protocol's "last" is a whole run, of which an operator knows nothing.
Reply resume_stream_consumer_at(Call& call, StreamStart start) {
  const bool is_last = start.kind == StreamStart::Kind::kLast;
  if (is_last) start.kind = StreamStart::Kind::kNext;
  return ask_stream(call, {FindStart{start}}, [&call, is_last](const StreamAnswer& found) {
    const StreamExtent& extent = found.extent;
    const std::uint64_t last = extent.begin == extent.end ? extent.end : extent.end - 1;
    return store_offset_before(call, is_last ? last : found.next);
  });
}

// JsonBody::integer() reduces a number that is too large.
std::uint64_t unsigned_field(JsonBody& body, std::string_view key) {
  const std::int64_t value = body.integer(key);
  if (value < 0) body.faults().report(json_pointer(key), "the number must not be negative");
  if (value == INT64_MAX && (body.find(key)->is_uint64() || body.find(key)->is_double()))
    body.faults().report(json_pointer(key), "the number must not exceed 9223372036854775807");
  return static_cast<std::uint64_t>(value);
}

StreamStart read_offset_change(JsonBody& body) {
  using enum StreamStart::Kind;
  constexpr std::array<std::string_view, 3> kForms{"to", "offset", "timestamp"};
  if (std::ranges::count_if(kForms, [&body](auto key) { return body.has(key); }) != 1) {
    body.faults().report("", "exactly one of to, offset and timestamp is needed");
    return {};
  }
  if (body.has("offset")) return {kOffset, unsigned_field(body, "offset")};
  if (body.has("timestamp")) return {kTime, unsigned_field(body, "timestamp")};
  const std::string to = body.text("to");
  if (to == "first") return {kFirst};
  if (to == "last") return {kLast};
  if (to != "next") body.faults().report("/to", "expected first, last or next");
  return {kNext};
}

std::optional<Answer> check_offset_change(const Call& call) {
  if (auto refusal = check_stream_use(call, {Access::kRead, Access::kWrite})) return refusal;
  const std::size_t length = call.name("reference").size();
  if (length == 0) return no_such_object();
  if (length > StreamTracking::kLongestName) return bad_request("The reference is too long");
  return std::nullopt;
}

Reply set_stream_offset(Call& call) {
  if (auto refusal = check_offset_change(call)) return std::move(*refusal);
  auto body = JsonBody::parse(call.request);
  if (!body) return body.error();
  const StreamStart start = read_offset_change(*body);
  if (body->faults().any()) return bad_request(body->faults());
  return start.kind == StreamStart::Kind::kOffset ? store_existing_offset(call, start.value)
                                                  : resume_stream_consumer_at(call, start);
}

Reply forget_stream_offset(Call& call) {
  if (auto refusal = check_offset_change(call)) return std::move(*refusal);
  return ask_stream(call, {StoreOffset{call.name("reference")}}, [&call](const StreamAnswer& old) {
    if (!old.value) return not_found("There is no stored offset for this reference");
    audit_offset_change(call, old.value, std::nullopt);
    return no_content();
  });
}

}  // namespace

void add_stream_offsets(RouteTable& table) {
  table.add("/api/stream/{vhost}/{name}/tracking", {get(Need::kManagement, show_stream_tracking)});
  table.add(
      "/api/coney/streams/{vhost}/{name}/offsets/{reference}",
      {put(Need::kManagement, set_stream_offset), del(Need::kManagement, forget_stream_offset)});
}

}  // namespace coney::management
