#include "mgmt-ui/features/messages/watch/route_walk.h"

#include <boost/json.hpp>
#include <set>

#include "broker/model/exchange/exchange_type.h"
#include "broker/model/message/message_draft.h"
#include "broker/model/message/trailer_fields.h"
#include "broker/topology/definitions/argument_json.h"

namespace coney::management::watch {
namespace {

namespace json = boost::json;

json::object hop(std::string_view by, const Exchange& source, std::string_view type,
                 std::string_view destination) {
  return {{"by", by},
          {"source", json_text(source.record->name)},
          {"destination_type", type},
          {"destination", json_text(destination)}};
}

json::object hop(const Exchange& source, const BindingRecord& binding) {
  const bool is_to_queue = binding.destination_kind == DestinationKind::kQueue;
  json::object made =
      hop("binding", source, is_to_queue ? "queue" : "exchange", binding.destination);
  made["routing_key"] = json_text(binding.routing_key);
  constexpr std::size_t kLongestArguments = 512;
  made["arguments"] = json_text(
      json::serialize(table_to_shown_json(binding.arguments)).substr(0, kLongestArguments));
  return made;
}

class RouteWalk {
 public:
  RouteWalk(const Vhost& vhost, const Message& message, std::span<const QueueId> targets)
      : vhost_(vhost),
        properties_(property_list_of(message)),
        keys_(routing_keys_of(message)),
        path_(path_of(message)),
        targets_(targets.begin(), targets.end()) {}

  void visit(const Exchange& exchange) {
    visited_.insert(&exchange);
    if (exchange.is_default()) {
      for (const std::string_view key : keys_) add_queue("name", exchange, vhost_.find_queue(key));
      return;
    }
    for (const QueuePurpose purpose : exchange.purposes)
      add_queue("holding", exchange, vhost_.find_queue(purpose, exchange.record->name));
    bool has_match = false;
    for (const auto& each : exchange.outgoing) has_match |= follow(exchange, *each.second.binding);
    if (!has_match && !exchange.alternate.empty())
      go_on_to(exchange.alternate, hop("alternate", exchange, "exchange", exchange.alternate));
  }

  json::array take() { return std::move(hops_); }

 private:
  bool is_full() const { return hops_.size() == kMostHops; }
  bool is_target(const CatalogQueue* queue) const {
    return queue && targets_.contains(queue->id.valid() ? queue->id : QueueId{});
  }

  void add_queue(std::string_view by, const Exchange& source, const CatalogQueue* queue) {
    if (!is_full() && is_target(queue))
      hops_.push_back(hop(by, source, "queue", queue->record->name));
  }

  // An exchange that chooses one of its bindings matches with any, so the targets decide there.
  bool matches(const Exchange& source, const BindingRecord& binding) const {
    const ExchangeType* type = routing_type_of(*source.record);
    if (!type) return false;
    const auto index = type->make_index(source.record->arguments);
    index->add_numbered(binding.routing_key, binding.arguments, 0, 1);
    std::vector<DestinationIndex> found;
    index->route({keys_, properties_.headers.value_or(""), &properties_}, found);
    if (!path_.empty()) index->match_path(path_, found);
    return !found.empty();
  }

  // Returns whether the message has taken the binding.
  bool follow(const Exchange& source, const BindingRecord& binding) {
    const bool is_to_queue = binding.destination_kind == DestinationKind::kQueue;
    if (is_full() || (is_to_queue && !is_target(vhost_.find_queue(binding.destination))) ||
        !matches(source, binding))
      return false;
    is_to_queue ? hops_.push_back(hop(source, binding))
                : go_on_to(binding.destination, hop(source, binding));
    return true;
  }

  // kMostHops also limits the depth of this recursion.
  void go_on_to(std::string_view name, json::object way) {
    const Exchange* next = vhost_.find_exchange(name);
    if (!next || is_full() || visited_.contains(next)) return;
    hops_.push_back(std::move(way));
    const std::size_t before = hops_.size();
    visit(*next);
    if (hops_.size() == before) hops_.pop_back();
  }

  const Vhost& vhost_;
  const amqp::PropertyList properties_;
  const std::vector<std::string_view> keys_;
  const std::string_view path_;
  const std::set<QueueId> targets_;
  std::set<const Exchange*> visited_;
  json::array hops_;
};

}  // namespace

json::array hops_of(const Vhost& vhost, const Message& message, std::span<const QueueId> targets) {
  const Exchange* exchange = vhost.find_exchange(message.exchange());
  if (!exchange || targets.empty()) return {};
  RouteWalk walk(vhost, message, targets);
  walk.visit(*exchange);
  return walk.take();
}

}  // namespace coney::management::watch
