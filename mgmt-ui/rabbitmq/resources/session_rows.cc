#include "mgmt-ui/rabbitmq/resources/session_rows.h"

#include <cassert>
#include <cmath>

#include "broker/topology/definitions/argument_json.h"
#include "mgmt-ui/base/http/base64.h"
#include "mgmt-ui/views/stats/client_name.h"
#include "protocols/amqp10/value.h"

namespace coney::management {

namespace json = boost::json;

namespace {

// ---- filters ----

// No filter that Coney applies is nested more deeply.
constexpr int kShownFilterLevels = 4;

json::value shown_scalar(const amqp10::Value& value) {
  if (value.is_null()) return nullptr;
  if (const auto flag = value.as_bool()) return *flag;
  if (const auto number = value.as_integer()) return *number;
  if (const auto number = value.as_unsigned()) return *number;
  if (const auto time = value.as_timestamp()) return *time;
  if (const auto real = value.as_floating()) return std::isfinite(*real) ? *real : json::value();
  const std::string text = json_text(value.data());
  const bool is_text =
      value.as_text() || (value.type() == amqp10::Type::kBinary && text == value.data());
  return json::string(is_text ? text : encode_base64(value.data()));
}

// A map becomes a list of keys and values, because its keys need not be texts.
json::value shown_filter_value(const amqp10::Value& value, int levels) {
  using enum amqp10::Type;
  const amqp10::Type type = value.type();
  if (type != kList && type != kArray && type != kMap && type != kDescribed)
    return shown_scalar(value);
  if (levels == 0) return nullptr;
  if (type == kDescribed) return shown_filter_value(value.described(), levels - 1);
  json::array shown;
  for (amqp10::Items items = value.items(); items.left() != 0;) {
    json::value item = shown_filter_value(items.next(), levels - 1);
    if (type == kMap)
      item = json::object{{"key", item}, {"value", shown_filter_value(items.next(), levels - 1)}};
    shown.push_back(std::move(item));
  }
  return shown;
}

json::array shown_filters(std::string_view encoded) {
  json::array shown;
  const amqp10::Value map = amqp10::Value::of(encoded);
  if (!map.is_well_formed()) return shown;
  for (amqp10::Items items = map.items(); items.left() != 0;) {
    const amqp10::Value name = items.next(), filter = items.next();
    shown.push_back(json::object{{"name", shown_scalar(name)},
                                 {"descriptor", shown_scalar(filter.descriptor())},
                                 {"value", shown_filter_value(filter, kShownFilterLevels)}});
  }
  return shown;
}

// ---- links ----

std::string_view settle_mode_text(std::uint8_t mode) {
  return mode == 0 ? "unsettled" : mode == 1 ? "settled" : "mixed";
}

json::value shown_address(const LinkState& link) {
  return link.address.empty() ? json::value() : json::value(json_text(link.address));
}

json::object link_row(const LinkState& link) {
  json::object row{{"handle", link.handle},
                   {"link_name", json_text(link.name)},
                   {"max_message_size", link.max_message_size},
                   {"delivery_count", link.delivery_count},
                   {"credit", link.credit}};
  if (link.max_message_size == 0) row["max_message_size"] = "unlimited";
  return row;
}

json::object incoming_link_row(const LinkState& link) {
  json::object row = link_row(link);
  row["target_address"] = shown_address(link);
  row["snd_settle_mode"] = settle_mode_text(link.settle_mode);
  row["unconfirmed_messages"] = link.unconfirmed;
  return row;
}

json::object outgoing_link_row(const LinkState& link) {
  json::object row = link_row(link);
  row["source_address"] = shown_address(link);
  row["queue_name"] = json_text(link.queue);
  row["send_settled"] = settle_mode_text(link.settle_mode) == "settled";
  row["filter"] = shown_filters(link.filters);
  row["consumer_timeout"] = link.has_timed_out;
  return row;
}

}  // namespace

json::object session_row(const ChannelStats& channel) {
  assert(channel.session);
  const SessionState& session = *channel.session;
  json::array incoming, outgoing;
  for (const LinkState& link : session.incoming) incoming.push_back(incoming_link_row(link));
  for (const LinkState& link : session.outgoing) outgoing.push_back(outgoing_link_row(link));
  return {{"channel_number", session.channel_number},
          {"channel_name", channel_name(*channel.connection, channel.id.number)},
          {"handle_max", session.handle_max},
          {"next_incoming_id", session.next_incoming_id},
          {"incoming_window", session.incoming_window},
          {"next_outgoing_id", session.next_outgoing_id},
          {"remote_incoming_window", session.remote_incoming_window},
          {"remote_outgoing_window", session.remote_outgoing_window},
          {"outgoing_unsettled_deliveries", session.outgoing_unsettled},
          {"incoming_links", std::move(incoming)},
          {"outgoing_links", std::move(outgoing)}};
}

}  // namespace coney::management
