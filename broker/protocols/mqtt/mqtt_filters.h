#pragma once
// The subscriptions of an MQTT client: SUBSCRIBE and UNSUBSCRIBE, and the queues, bindings and
// consumers that stand for them. Lives in its MqttSession, and is used only on that shard.
//
// A request checks all permissions first. It then stores its shared subscriptions in the session's
// record, sends all its commands to the topology at once, starts or ends consumers, and is
// answered.

#include <functional>
#include <map>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "broker/client/consumers.h"
#include "broker/protocols/mqtt/filter_set.h"
#include "broker/protocols/mqtt/state/session_record.h"

namespace coney {

class MqttSession;

class MqttFilters {
 public:
  MqttFilters(MqttSession& session, bool is_bridge);
  ~MqttFilters();

  // Returns false, and does nothing, if a login backend has to be asked first, or if one of several
  // packets is refused.
  bool subscribe(std::span<const mqtt::Subscribe> packets);
  void unsubscribe(const mqtt::Subscribe& packet);
  // Takes up the subscriptions of a session that goes on.
  void restore();
  // The uptime at which the unanswered request has begun, if there is one.
  std::optional<std::uint64_t> awaits_since() const;
  // The connection is closing. Returns the refusal of the request that is under way, if there is
  // one.
  std::string failed_answer(mqtt::Reason reason) const;

  const FilterSet::Subscription* find(std::string_view filter) const { return own_.find(filter); }
  bool has_no_local() const { return own_.has_no_local(); }
  std::pair<const FilterSet&, FilterSet::Source> of_consumer(const Consumer& consumer) const;
  // Returns null unless the client has a subscription with this routed filter, and its queue
  // exists.
  const CatalogQueue* queue_of(const std::string& filter);

 private:
  struct Request;
  using Step = void (MqttFilters::*)();

  BindingRecord binding_for(std::string_view filter,
                            const mqtt::SubscriptionOptions& options) const;
  MaybeError check(const BindingRecord& binding, bool subscribes);
  // See subscribe() for the result.
  bool begin_request(std::span<const mqtt::Subscribe> packets, mqtt::Kind answer);
  mqtt::Reason add_share(const mqtt::Subscribe::Item& item);
  void plan_own(const std::string& filter, const mqtt::SubscriptionOptions& options);
  void plan_share(const SharedSubscription& subscription);
  void plan_queue(const std::string& name, const std::string& tag, QueueRecord wanted);
  QueueRecord own_queue(std::uint8_t qos);
  QueueRecord shared_queue();
  template <typename Command>
  void plan_binding(const BindingRecord& binding);
  void plan_subscriptions();
  void plan_unsubscriptions();

  void save_shares(Step next);
  void send_commands(Step next);
  void start_consumers();
  void cancel_consumers();
  void look_up_retained();
  void answer();
  // Runs the step in a later turn, because the consumers' code must not be on its stack.
  void step_later(Step next);

  MqttSession& session_;
  const bool is_bridge_;
  FilterSet own_;
  std::map<std::string, FilterSet, std::less<>> shared_;  // By "$share/GROUP/FILTER".
  std::unique_ptr<Request> request_;
};

}  // namespace coney
