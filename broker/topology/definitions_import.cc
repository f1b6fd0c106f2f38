#include "broker/topology/definitions_import.h"

#include <map>
#include <utility>

#include "broker/base/log/log.h"
#include "broker/model/arguments/exchange_arguments.h"
#include "broker/model/arguments/queue_arguments.h"
#include "broker/model/arguments/resource_text.h"
#include "broker/model/exchange/exchange_type.h"
#include "broker/model/policy/policy_check.h"
#include "broker/topology/object_limits.h"
#include "broker/topology/own_parameters.h"
#include "broker/topology/parameter_component.h"
#include "broker/topology/predeclared_exchanges.h"
#include "broker/topology/record_checks.h"
#include "broker/topology/version_checks.h"
#include "broker/topology/vhost_quota.h"
#include "broker/topology/without_effect.h"

namespace coney {
namespace {

using Fault = std::optional<std::string>;

class Import {
 public:
  Import(TopologyState& state, ImportWarnings& warnings)
      : state_(state), catalog_(state.catalog()), warnings_(warnings) {}

  Fault run(const Definitions& all) {
    for (const auto& record : all.vhosts) {
      if (auto fault = check_room(catalog_, state_.object_limits(), record)) return fault;
      add(record);
    }
    state_.provide_event_exchange();
    const std::vector<PermissionRecord> first = of_new_users(all.first_permissions);
    for (const auto& record : all.users) add(record);
    for (const auto& record : all.global_parameters) {
      // A cluster keeps its id, also when several nodes propose one at their first start.
      if (record.name == kClusterIdParameter && catalog_.global_parameters().contains(record.name))
        continue;
      state_.apply(GlobalParameterPut{share(record)});
    }
    Fault fault = add_all(first);
    if (!fault) fault = add_all(all.permissions);
    if (!fault) fault = add_all(all.topic_permissions);
    if (!fault) fault = add_all(all.parameters);
    if (!fault) fault = add_all(all.policies);
    if (!fault) fault = add_all(all.exchanges);
    if (!fault) fault = add_all(all.queues);
    if (!fault) fault = add_all(all.bindings);
    warn_of_left_out();
    return fault;
  }

 private:
  struct LeftOut {
    std::string type;
    std::size_t bindings = 0;
  };

  std::vector<PermissionRecord> of_new_users(const std::vector<PermissionRecord>& records) const {
    std::vector<PermissionRecord> all;
    for (const PermissionRecord& record : records) {
      if (!catalog_.find_user(record.user)) all.push_back(record);
    }
    return all;
  }

  void warn_of_left_out() {
    for (const auto& [exchange, what] : left_out_) {
      warnings_.push_back(exchange_text(exchange.second, exchange.first) + " and its " +
                          std::to_string(what.bindings) +
                          " bindings are left out: this broker has no exchange type '" + what.type +
                          "'");
    }
  }

  template <typename Record>
  Fault add_all(const std::vector<Record>& records) {
    for (const Record& record : records) {
      if (!catalog_.find_vhost(record.vhost)) {
        return "Please create virtual host \"" + record.vhost +
               "\" prior to importing definitions.";
      }
      if (auto fault = add(record)) return fault;
    }
    return std::nullopt;
  }

  void add(const VhostRecord& record) {
    VhostRecord merged = record;
    if (const Vhost* vhost = catalog_.find_vhost(record.name)) {
      const VhostRecord& before = *vhost->record;
      if (!merged.max_connections) merged.max_connections = before.max_connections;
      if (!merged.max_queues) merged.max_queues = before.max_queues;
      merged.protected_from_deletion |= before.protected_from_deletion;
    }
    put_vhost(state_, merged);
  }

  void add(const UserRecord& record) {
    UserRecord merged = record;
    if (const User* user = catalog_.find_user(record.name)) {
      const UserRecord& before = *user->record;
      if (!merged.max_connections) merged.max_connections = before.max_connections;
      if (!merged.max_channels) merged.max_channels = before.max_channels;
    }
    state_.apply(UserPut{share(merged)});
  }

  // Components of plugins that this broker does not know are kept, to be exported again.
  Fault add(const ParameterRecord& record) {
    if (is_parameter_component(record.component)) {
      if (auto fault = check_parameter(record)) {
        return validation_failed(*fault) + " (vhost: \"" + record.vhost + "\" / component: \"" +
               record.component + "\" / key: \"" + record.name + "\")";
      }
    }
    if (auto reason = why_without_effect(record)) warnings_.push_back(*reason);
    if (record.component != "vhost-limits") {
      state_.apply(ParameterPut{share(record)});
      return std::nullopt;
    }
    VhostRecord vhost = *catalog_.find_vhost(record.vhost)->record;
    Limits limits = limits_from_json(record.value);
    Limits quota = quota_limits_of(*catalog_.find_vhost(record.vhost));
    split_off_quota(limits, quota);
    put_quota(state_, record.vhost, quota);
    for (const auto& [name, value] : limits) {
      (name == "max-queues" ? vhost.max_queues : vhost.max_connections) = value;
    }
    put_vhost(state_, vhost);
    return std::nullopt;
  }

  Fault add(const PolicyRecord& record) {
    if (auto fault = check_policy(record)) {
      return *fault + " (vhost: \"" + record.vhost + "\" key: \"" + record.name + "\")";
    }
    if (auto fault = check_versions(state_.node_states().versions(), record)) return fault;
    state_.apply(PolicyPut{share(record)});
    return std::nullopt;
  }

  Fault add(const PermissionRecord& record) {
    if (auto fault = check_user(record.user)) return fault;
    if (auto fault = check_patterns(record)) return fault;
    state_.apply(PermissionPut{share(record)});
    return std::nullopt;
  }

  Fault add(const TopicPermissionRecord& record) {
    if (auto fault = check_user(record.user)) return fault;
    if (auto fault = check_patterns(record)) return fault;
    state_.apply(TopicPermissionPut{share(record)});
    return std::nullopt;
  }

  Fault add(const ExchangeRecord& record) {
    if (catalog_.find_vhost(record.vhost)->find_exchange(record.name)) return std::nullopt;
    const std::string text = exchange_text(record.name, record.vhost);
    const ExchangeType* type = find_exchange_type(record.type);
    if (!type || !state_.node_states().versions().all_have(type->since_version))
      return leave_out(record);
    auto fault = check_alternate_exchange(record.vhost, record.name, record.arguments);
    if (!fault) fault = check_exchange_declare(*type, record.arguments);
    if (fault) return text + ": " + fault->text;
    if (auto full = check_room(catalog_, state_.object_limits(), record)) return full;
    state_.apply(ExchangePut{share(record)});
    return std::nullopt;
  }

  Fault leave_out(const ExchangeRecord& record) {
    left_out_[{record.vhost, record.name}].type = record.type;
    return std::nullopt;
  }

  Fault add(const QueueRecord& record) {
    if (purpose_of(record.name, true) != QueuePurpose::kClients)
      return std::nullopt;  // made with its exchange
    if (catalog_.find_vhost(record.vhost)->find_queue(record.name)) return std::nullopt;
    const std::string text = queue_text(record.name, record.vhost);
    auto type = parse_queue_type(record.type);
    if (!type) return text + ": unknown queue type '" + record.type + "'";
    auto checked = check_queue_arguments({.vhost = record.vhost,
                                          .name = record.name,
                                          .durable = record.durable,
                                          .exclusive = record.exclusive,
                                          .auto_delete = record.auto_delete,
                                          .arguments = record.arguments,
                                          .default_type = *type});
    if (!checked) return text + ": " + checked.error().text;
    if (auto full = check_room(catalog_, state_.object_limits(), record)) {
      warnings_.push_back(*full);  // RabbitMQ leaves the queue out, too.
      return std::nullopt;
    }
    QueueRecord queue = record;
    queue.type = queue_type_name(checked->settings.type);
    queue.arguments = std::move(checked->table);
    if (auto fault = check_versions(state_.node_states().versions(), queue))
      return text + ": " + *fault;
    state_.apply(QueuePut{share(queue), state_.slots().allocate(), {}});
    return std::nullopt;
  }

  Fault add(const BindingRecord& record) {
    if (LeftOut* exchange = left_out_end(record)) {
      ++exchange->bindings;
      return std::nullopt;
    }
    if (!has_ends(catalog_, record)) {
      warnings_.push_back(binding_text(record) +
                          " is left out: its source or destination is missing");
      return std::nullopt;
    }
    const Vhost& vhost = *catalog_.find_vhost(record.vhost);
    const Exchange& source = *vhost.find_exchange(record.source);
    bool to_queue = record.destination_kind == DestinationKind::kQueue;
    if (source.is_default() || (!to_queue && record.destination.empty())) return std::nullopt;
    std::string_view queue_type =
        to_queue ? vhost.find_queue(record.destination)->record->type : std::string_view();
    const ExchangeType* type = routing_type_of(*source.record);
    if (auto fault = check_binding(*type, {record.routing_key, record.arguments, queue_type})) {
      return binding_text(record) + ": " + fault->text;
    }
    if (!catalog_.has_binding(record)) state_.apply(BindingPut{share(record)});
    return std::nullopt;
  }

  LeftOut* left_out_end(const BindingRecord& record) {
    if (left_out_.empty()) return nullptr;
    auto found = left_out_.find({record.vhost, record.source});
    if (found == left_out_.end() && record.destination_kind == DestinationKind::kExchange) {
      found = left_out_.find({record.vhost, record.destination});
    }
    return found == left_out_.end() ? nullptr : &found->second;
  }

  Fault check_user(const std::string& name) const {
    if (catalog_.find_user(name)) return std::nullopt;
    return "there is no user '" + name + "'";
  }

  TopologyState& state_;
  const Catalog& catalog_;
  ImportWarnings& warnings_;
  std::map<std::pair<std::string, std::string>, LeftOut> left_out_;  // by vhost and name
};

}  // namespace

std::optional<std::string> apply_definitions(TopologyState& state, const Definitions& definitions,
                                             ImportWarnings& warnings) {
  return Import(state, warnings).run(definitions);
}

std::optional<std::string> try_import(Definitions have, const Definitions& want,
                                      ImportWarnings& warnings) {
  // Nothing depends on them, and those that are there need not pass the checks of new ones.
  have.parameters.clear();
  TopologyState copy(nullptr, 1);
  ImportWarnings of_others;
  if (auto fault = apply_definitions(copy, have, of_others)) return fault;
  return apply_definitions(copy, want, warnings);
}

void log_warnings(const ImportWarnings& warnings) {
  for (const std::string& warning : warnings) log::warning(log::Category::kTopology, "{}", warning);
}

std::optional<std::string> import_definitions(TopologyState& state,
                                              const Definitions& definitions) {
  ImportWarnings warnings;
  Fault fault = apply_definitions(state, definitions, warnings);
  if (fault) {
    state.rollback();
    return fault;
  }
  if (auto failed = state.commit()) return failed->message;
  log_warnings(warnings);
  return std::nullopt;
}

void mark_limits_as_emptied(TopologyState& state, const std::string& vhost, bool are_emptied) {
  const ParameterRecord mark{vhost, "vhost-limits", "limits", "[]"};
  const auto& parameters = *state.catalog().find_vhost(vhost)->parameters;
  if (parameters.contains({mark.component, mark.name}) == are_emptied) return;
  if (are_emptied) return state.apply(ParameterPut{share(mark)});
  state.apply(ParameterRemoved{vhost, mark.component, mark.name});
}

void put_vhost(TopologyState& state, const VhostRecord& record) {
  if (state.catalog().find_vhost(record.name)) {
    if (record.max_connections || record.max_queues)
      mark_limits_as_emptied(state, record.name, false);
    return state.apply(VhostPut{share(record)});
  }
  VhostRecord limited = record;
  const Limits quota = state.new_vhosts().limit(limited);
  state.apply(VhostPut{share(std::move(limited))});
  put_quota(state, record.name, quota);
  for (const ExchangeRecord& exchange : predeclared_exchanges(record.name)) {
    state.apply(ExchangePut{share(exchange)});
  }
  for (PolicyRecord& policy : state.new_vhosts().policies_of(record.name)) {
    if (auto fault = check_policy(policy)) {
      log::warning(log::Category::kTopology, "default policy '{}' left out: {}", policy.name,
                   *fault);
    } else {
      state.apply(PolicyPut{share(std::move(policy))});
    }
  }
  for (auto& [user, permission] : state.new_vhosts().users_of(record.name)) {
    if (!state.catalog().find_user(user.name)) state.apply(UserPut{share(std::move(user))});
    state.apply(PermissionPut{share(std::move(permission))});
  }
}

}  // namespace coney
