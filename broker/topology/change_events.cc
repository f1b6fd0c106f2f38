#include "broker/topology/change_events.h"

#include "broker/model/policy/policy_target.h"
#include "broker/topology/binding_order.h"
#include "broker/topology/definitions/secret_parameters.h"
#include "broker/topology/parameter_component.h"

namespace coney {
namespace {

class ChangeDescription {
 public:
  ChangeDescription(const Catalog& catalog, std::string_view user, std::vector<BrokerEvent>& events)
      : catalog_(catalog), user_(user), events_(events) {}

  // RabbitMQ has no event for the remaining changes.
  void operator()(const auto& /*change*/) {}

  void operator()(const VhostPut& change) {
    const VhostRecord& now = *change.record;
    const Vhost* before = catalog_.find_vhost(now.name);
    if (!before) {
      add("vhost.created", {{"name", now.name},
                            {"description", now.description},
                            {"tags", now.tags},
                            {"tracing", false},
                            {"default_queue_type",
                             now.default_queue_type.empty() ? "classic" : now.default_queue_type},
                            {"protected_from_deletion", now.protected_from_deletion}});
    }
    const amqp::Table limits = limits_of(now);
    if (limits == (before ? limits_of(*before->record) : amqp::Table())) return;
    add(limits.empty() ? "vhost.limits.cleared" : "vhost.limits.set",
        {{"name", "limits"}, {"vhost", now.name}}, limits);
  }
  void operator()(const VhostRemoved& change) {
    const Vhost& vhost = *catalog_.find_vhost(change.name);
    for (const auto& [name, queue] : vhost.queues) add_queue("queue.deleted", *queue->record, {});
    for (const auto& [name, exchange] : vhost.exchanges) add_removed(*exchange);
    add("vhost.deleted", {{"name", change.name}});
  }

  void operator()(const UserPut& change) {
    const UserRecord& now = *change.record;
    const User* before = catalog_.find_user(now.name);
    if (!before) {
      add("user.created", {{"name", now.name}});
    } else if (before->record->password_hash != now.password_hash) {
      add(now.password_hash.empty() ? "user.password.cleared" : "user.password.changed",
          {{"name", now.name}});
    }
    if (!before || before->record->tags != now.tags)
      add("user.tags.set", {{"name", now.name}, {"tags", now.tags}});
  }
  void operator()(const UserRemoved& change) { add("user.deleted", {{"name", change.name}}); }

  void operator()(const PermissionPut& change) {
    const PermissionRecord& now = *change.record;
    add("permission.created", {{"user", now.user},
                               {"vhost", now.vhost},
                               {"configure", now.configure},
                               {"write", now.write},
                               {"read", now.read}});
  }
  void operator()(const PermissionRemoved& change) {
    add("permission.deleted", {{"user", change.user}, {"vhost", change.vhost}});
  }
  void operator()(const TopicPermissionPut& change) {
    const TopicPermissionRecord& now = *change.record;
    add("topic.permission.created", {{"user", now.user},
                                     {"vhost", now.vhost},
                                     {"exchange", now.exchange},
                                     {"write", now.write},
                                     {"read", now.read}});
  }
  void operator()(const TopicPermissionRemoved& change) {
    add("topic.permission.deleted", {{"user", change.user}, {"vhost", change.vhost}});
  }

  void operator()(const PolicyPut& change) {
    const PolicyRecord& now = *change.record;
    add("policy.set", {{"name", now.name}, {"vhost", now.vhost}}, fields_of(now));
    add_queue_policies(now.vhost, now.is_operator, now.name, change.record);
  }
  void operator()(const PolicyRemoved& change) {
    add("policy.cleared", {{"name", change.name}, {"vhost", change.vhost}});
    add_queue_policies(change.vhost, change.is_operator, change.name, nullptr);
  }

  void operator()(const ParameterPut& change) {
    const ParameterRecord& now = *change.record;
    add("parameter.set", {{"component", now.component},
                          {"name", now.name},
                          {"vhost", now.vhost},
                          {"value", without_secrets(parameter_value_of(now))}});
  }
  void operator()(const ParameterRemoved& change) {
    add("parameter.cleared",
        {{"component", change.component}, {"name", change.name}, {"vhost", change.vhost}});
  }
  void operator()(const GlobalParameterPut& change) {
    if (is_progress_parameter(change.record->name)) return;
    const amqp::Value value = is_secret_parameter(change.record->name)
                                  ? amqp::Value::text("(hidden)")
                                  : parameter_value_of({.value = change.record->value});
    add("parameter.set", {{"component", "global"},
                          {"name", change.record->name},
                          {"value", without_secrets(value)}});
  }
  void operator()(const GlobalParameterRemoved& change) {
    if (is_progress_parameter(change.name)) return;
    add("parameter.cleared", {{"component", "global"}, {"name", change.name}});
  }

  void operator()(const ExchangePut& change) {
    const ExchangeRecord& now = *change.record;
    const PolicyRecord* policy =
        catalog_.find_vhost(now.vhost)->policies->user.match_exchange(now.name);
    add("exchange.created", {{"name", now.name},
                             {"vhost", now.vhost},
                             {"type", now.type},
                             {"durable", now.durable},
                             {"auto_delete", now.auto_delete},
                             {"internal", now.internal},
                             {"arguments", argument_terms(now.arguments)},
                             {"policy", policy ? policy->name : ""}});
  }
  void operator()(const ExchangeRemoved& change) {
    const Exchange& exchange = *catalog_.find_vhost(change.vhost)->find_exchange(change.name);
    for (const BindingPtr& binding : in_order(exchange.incoming)) {
      if (binding->source != change.name) add_binding("binding.deleted", *binding);
    }
    add_removed(exchange);
  }

  void operator()(const QueuePut& change) {
    const QueueRecord& now = *change.record;
    add_queue("queue.created", now,
              with_fields({{"durable", now.durable},
                           {"auto_delete", now.auto_delete},
                           {"exclusive", now.exclusive},
                           {"arguments", argument_terms(now.arguments)}}));
  }
  void operator()(const QueueRemoved& change) {
    const CatalogQueue& queue = *catalog_.find_vhost(change.vhost)->find_queue(change.name);
    for (const BindingPtr& binding : in_order(queue.incoming))
      add_binding("binding.deleted", *binding);
    add_queue("queue.deleted", *queue.record, {});
  }

  void operator()(const BindingPut& change) { add_binding("binding.created", *change.record); }
  void operator()(const BindingRemoved& change) { add_binding("binding.deleted", *change.record); }

 private:
  void add(const char* key, EventFields fields, amqp::Table more = {}) {
    more.set("user_who_performed_action", amqp::Value::text(user_));
    events_.push_back({key, with_fields(fields, std::move(more))});
  }
  void add_queue(const char* key, const QueueRecord& queue, amqp::Table more) {
    add(key,
        {{"name", queue.name}, {"vhost", queue.vhost}, {"type", "rabbit_" + queue.type + "_queue"}},
        std::move(more));
  }
  void add_binding(const char* key, const BindingRecord& binding) {
    const bool to_queue = binding.destination_kind == DestinationKind::kQueue;
    add(key, {{"vhost", binding.vhost},
              {"source_name", binding.source},
              {"source_kind", "exchange"},
              {"destination_name", binding.destination},
              {"destination_kind", to_queue ? "queue" : "exchange"},
              {"routing_key", binding.routing_key},
              {"arguments", argument_terms(binding.arguments)}});
  }
  void add_removed(const Exchange& exchange) {
    for (const auto& [identity, each] : exchange.outgoing)
      add_binding("binding.deleted", *each.binding);
    add("exchange.deleted", {{"name", exchange.record->name}, {"vhost", exchange.record->vhost}});
  }
  // A null `policy` means that the policy with this name is removed.
  void add_queue_policies(const std::string& vhost_name, bool is_operator, const std::string& name,
                          const PolicyPtr& policy) {
    const Vhost& vhost = *catalog_.find_vhost(vhost_name);
    const PolicyList& before = vhost.policies->list(is_operator);
    PolicyList after = before;
    policy ? after.put(policy) : after.remove(name);
    for (const auto& [queue_name, queue] : vhost.queues) {
      const PolicyRecord* now = after.match_queue(queue_name, queue->settings->type);
      if (now == before.match_queue(queue_name, queue->settings->type)) continue;
      add_queue(now ? "queue.policy.updated" : "queue.policy.cleared", *queue->record,
                now ? fields_of(*now) : amqp::Table());
    }
  }

  static amqp::Table fields_of(const PolicyRecord& policy) {
    const auto priority = static_cast<std::int64_t>(std::clamp(policy.priority, -1e18, 1e18));
    return with_fields({{"pattern", policy.pattern},
                        {"apply-to", to_string(policy.apply_to)},
                        {"priority", priority},
                        {"definition", amqp::Value::table(policy.definition)}});
  }
  static amqp::Table limits_of(const VhostRecord& vhost) {
    amqp::Table limits;
    if (vhost.max_connections)
      limits.set("max-connections", amqp::Value::int64(*vhost.max_connections));
    if (vhost.max_queues) limits.set("max-queues", amqp::Value::int64(*vhost.max_queues));
    return limits;
  }

  const Catalog& catalog_;
  const std::string_view user_;
  std::vector<BrokerEvent>& events_;
};

}  // namespace

const Exchange* bound_event_exchange(const Catalog& catalog, std::string_view vhost) {
  const Vhost* found = catalog.find_vhost(vhost);
  const Exchange* exchange = found ? found->find_exchange(kEventExchange) : nullptr;
  return exchange && !exchange->outgoing.empty() ? exchange : nullptr;
}

void describe_change(const Catalog& catalog, const Change& change, std::string_view user,
                     std::vector<BrokerEvent>& events) {
  std::visit(ChangeDescription(catalog, user, events), change);
}

}  // namespace coney
