#include "broker/bridge/move/move_order.h"

#include <algorithm>
#include <boost/json.hpp>

#include "broker/topology/definitions/secret_parameters.h"

namespace coney::moving {
namespace {

namespace json = boost::json;

std::string text_at(const json::value& object, std::string_view key) {
  return std::string(object.at(key).as_string());
}

// Throws if a field is missing or has another type.
MoveOrder read_order(const json::value& value) {
  MoveOrder order{.revision = value.at("revision").to_number<std::uint64_t>(),
                  .url = text_at(value, "url"),
                  .ca_file = text_at(value, "ca_file")};
  for (const json::value& uri : value.at("amqp_uris").as_array())
    order.amqp_uris.emplace_back(uri.as_string());
  for (const json::value& uri : value.at("stream_uris").as_array())
    order.stream_uris.emplace_back(uri.as_string());
  for (const json::value& each : value.at("queues").as_array()) {
    order.vhosts[text_at(each, "vhost")][text_at(each, "name")] = {
        Way{each.at("way").to_number<std::uint8_t>()},
        each.at("messages").to_number<std::uint64_t>()};
  }
  for (const json::value& each : value.at("deferred").as_array()) {
    order.deferred.push_back({text_at(each, "vhost"), text_at(each, "component"),
                              text_at(each, "name"), text_at(each, "value")});
  }
  return order;
}

bool is_sound(const MoveOrder& order) {
  const auto is_remote = [](const std::string& text) {
    const auto uri = parse_amqp_uri(text);
    return uri && !uri->host.empty();
  };
  const auto is_short = [](const auto& entry) {
    return !entry.first.empty() && entry.first.size() <= UINT8_MAX;
  };
  const auto has_short_names = [&](const auto& vhost) {
    return is_short(vhost) && std::ranges::all_of(vhost.second, is_short);
  };
  return !order.amqp_uris.empty() && std::ranges::all_of(order.amqp_uris, is_remote) &&
         std::ranges::all_of(order.stream_uris, is_remote) &&
         std::ranges::all_of(order.vhosts, has_short_names);
}

}  // namespace

std::shared_ptr<const MoveOrder> MoveOrder::in(const Catalog& catalog) try {
  const auto found = catalog.global_parameters().find(std::string(kMoveParameter));
  if (found == catalog.global_parameters().end()) return nullptr;
  const auto order =
      std::make_shared<const MoveOrder>(read_order(json::parse(found->second->value)));
  return is_sound(*order) ? order : nullptr;
} catch (const std::exception&) {  // An administrator can set the parameter to anything.
  return nullptr;
}

GlobalParameterRecord MoveOrder::record() const {
  json::array queues, parameters;
  for (const auto& [vhost, moved] : vhosts) {
    for (const auto& [name, queue] : moved) {
      queues.push_back(json::object{{"vhost", vhost},
                                    {"name", name},
                                    {"way", static_cast<int>(queue.way)},
                                    {"messages", queue.messages_at_start}});
    }
  }
  for (const auto& [vhost, component, name, value] : deferred) {
    parameters.push_back(
        json::object{{"vhost", vhost}, {"component", component}, {"name", name}, {"value", value}});
  }
  return {std::string(kMoveParameter),
          json::serialize(
              json::object{{"revision", revision},
                           {"url", url},
                           {"ca_file", ca_file},
                           {"amqp_uris", json::array(amqp_uris.begin(), amqp_uris.end())},
                           {"stream_uris", json::array(stream_uris.begin(), stream_uris.end())},
                           {"queues", std::move(queues)},
                           {"deferred", std::move(parameters)}})};
}

std::vector<AmqpUri> uris_of_vhost(const std::vector<std::string>& uris, const std::string& vhost) {
  std::vector<AmqpUri> parsed;
  parsed.reserve(uris.size());
  for (const std::string& text : uris)
    parsed.emplace_back(parse_amqp_uri(text).value()).vhost = vhost;
  return parsed;
}

}  // namespace coney::moving
