#include "broker/topology/change_audit.h"

#include <boost/json.hpp>
#include <cassert>

#include "broker/base/log/log.h"
#include "broker/topology/definitions/record_json.h"
#include "broker/topology/definitions/secret_parameters.h"

namespace coney {
namespace {

template <typename Record>
boost::json::object audited_json(const Record& record) {
  return to_json(record);
}
boost::json::object audited_json(const UserRecord& user) {
  boost::json::object object = to_json(user);
  object.erase("password_hash");
  return object;
}
boost::json::object audited_json(const QueueRecord& queue) {
  boost::json::object object = to_json(queue);
  object["exclusive"] = queue.exclusive;
  return object;
}
// Nobody knows which parts of a user's own global parameter are secret.
boost::json::object audited_json(const GlobalParameterRecord& parameter) {
  boost::json::object object = to_json(parameter);
  if (parameter.name != "cluster_name" && parameter.name != "cluster_tags")
    object["value"] = "(hidden)";
  return object;
}
boost::json::object audited_json(const NodeRecord& node) {
  return {{"in_maintenance", node.drained}};
}
boost::json::object audited_json(const std::vector<std::string>& replicas) {
  return {{"replicas", boost::json::array(replicas.begin(), replicas.end())}};
}

template <typename Object>
auto record_or_null(const Object* object) {
  return object ? object->record : nullptr;
}
template <typename Map>
Map::mapped_type value_or_null(const Map& map, const typename Map::key_type& key) {
  const auto found = map.find(key);
  return found == map.end() ? nullptr : found->second;
}

}  // namespace

struct ChangeAudit::Description {
  ChangeAudit& audit;
  const Catalog& catalog = audit.catalog_;

  // These follow from a change of a policy.
  void operator()(const QueueSettingsPut& /*change*/) {}
  void operator()(const ExchangeAlternatePut& /*change*/) {}

  void operator()(const VhostPut& put) { vhost(put.record->name, put.record); }
  void operator()(const VhostRemoved& gone) {
    for (const auto& [name, each] : in(gone.name).queues) {
      queue(each->record, nullptr);
      audit.events_.back().reason = "its vhost was deleted";
    }
    vhost(gone.name, nullptr);
  }
  void operator()(const UserPut& put) {
    const auto before = record_or_null(catalog.find_user(put.record->name));
    const bool has_new_password = before && before->password_hash != put.record->password_hash;
    add({.kind = "user",
         .name = put.record->name,
         .reason = has_new_password ? "the password was set" : ""},
        before, put.record);
  }
  void operator()(const UserRemoved& gone) {
    add({.kind = "user", .name = gone.name}, record_or_null(catalog.find_user(gone.name)), nullptr);
  }
  void operator()(const PermissionPut& put) { permission(*put.record, put.record); }
  void operator()(const PermissionRemoved& gone) { permission(gone, nullptr); }
  void operator()(const TopicPermissionPut& put) { topic_permission(*put.record, put.record); }
  void operator()(const TopicPermissionRemoved& gone) { topic_permission(gone, nullptr); }
  void operator()(const PolicyPut& put) { policy(*put.record, put.record); }
  void operator()(const PolicyRemoved& gone) { policy(gone, nullptr); }
  void operator()(const ParameterPut& put) { parameter(*put.record, put.record); }
  void operator()(const ParameterRemoved& gone) {
    parameter(gone, nullptr);
    if (audit.actor_ == broker_actor()) audit.explain_last("the shovel has finished");
  }
  void operator()(const GlobalParameterPut& put) { global_parameter(put.record->name, put.record); }
  void operator()(const GlobalParameterRemoved& gone) { global_parameter(gone.name, nullptr); }
  void operator()(const ExchangePut& put) {
    const std::string& name = put.record->name;
    if (!name.empty() && !name.starts_with("amq.")) exchange(nullptr, put.record);
  }
  void operator()(const ExchangeRemoved& gone) {
    exchange(in(gone.vhost).find_exchange(gone.name)->record, nullptr);
  }
  void operator()(const QueuePut& put) { queue(nullptr, put.record); }
  void operator()(const QueueRemoved& gone) {
    queue(in(gone.vhost).find_queue(gone.name)->record, nullptr);
  }
  void operator()(const QueueMembersPut& put) {
    add({.kind = "queue", .vhost = put.vhost, .name = put.name},
        names_of(in(put.vhost).find_queue(put.name)->members), names_of(put.members));
  }
  void operator()(const BindingPut& put) { binding(nullptr, put.record); }
  void operator()(const BindingRemoved& gone) { binding(gone.record, nullptr); }
  void operator()(const NodePut& put) {
    add({.kind = "node", .name = put.record->name},
        value_or_null(catalog.nodes(), put.record->number), put.record);
  }
  void operator()(const NodeRemoved& gone) {
    const auto before = catalog.nodes().at(gone.number);
    add({.kind = "node", .name = before->name}, before, nullptr);
  }
  void operator()(const TracingPut& put) {
    add({.kind = "vhost",
         .action = put.on ? "tracing_started" : "tracing_stopped",
         .vhost = put.vhost,
         .name = put.vhost},
        false);
  }

  template <typename Record>
  using Shared = std::shared_ptr<const Record>;

  const Vhost& in(const std::string& name) const { return *catalog.find_vhost(name); }
  Shared<std::vector<std::string>> names_of(const std::vector<MemberId>& members) const {
    std::vector<std::string> names;
    names.reserve(members.size());
    for (const MemberId member : members) names.emplace_back(catalog.node_name(node_of(member)));
    return share(std::move(names));
  }

  void vhost(const std::string& name, const Shared<VhostRecord>& after) {
    add({.kind = "vhost", .vhost = name, .name = name}, record_or_null(catalog.find_vhost(name)),
        after);
  }
  void permission(const auto& key, const Shared<PermissionRecord>& after) {
    add({.kind = "permission", .vhost = key.vhost, .name = key.user},
        catalog.find_permission(key.user, key.vhost), after);
  }
  void topic_permission(const auto& key, const Shared<TopicPermissionRecord>& after) {
    add({.kind = "permission", .vhost = key.vhost, .name = key.user, .related = key.exchange},
        catalog.find_topic_permission(key.user, key.vhost, key.exchange), after);
  }
  void policy(const auto& key, const PolicyPtr& after) {
    const PolicyPtr* before = in(key.vhost).policies->list(key.is_operator).find(key.name);
    add({.kind = key.is_operator ? "operator_policy" : "policy",
         .vhost = key.vhost,
         .name = key.name},
        before ? *before : nullptr, after);
  }
  void parameter(const auto& key, const Shared<ParameterRecord>& after) {
    add({.kind = "parameter", .vhost = key.vhost, .name = key.name},
        value_or_null(*in(key.vhost).parameters, {key.component, key.name}), after);
  }
  void global_parameter(const std::string& name, const Shared<GlobalParameterRecord>& after) {
    if (is_progress_parameter(name)) return;
    add({.kind = "parameter", .name = name}, value_or_null(catalog.global_parameters(), name),
        after);
  }
  void exchange(const Shared<ExchangeRecord>& before, const Shared<ExchangeRecord>& after) {
    const ExchangeRecord& record = before ? *before : *after;
    add({.kind = "exchange", .vhost = record.vhost, .name = record.name}, before, after,
        is_temporary(record));
  }
  void queue(const Shared<QueueRecord>& before, const Shared<QueueRecord>& after) {
    const QueueRecord& record = before ? *before : *after;
    add({.kind = "queue", .vhost = record.vhost, .name = record.name}, before, after,
        is_temporary(record));
  }
  void binding(const BindingPtr& before, const BindingPtr& after) {
    const BindingRecord& record = before ? *before : *after;
    const Vhost& place = in(record.vhost);
    const bool is_brief = record.destination_kind == DestinationKind::kQueue
                              ? is_temporary(*place.find_queue(record.destination)->record)
                              : is_temporary(*place.find_exchange(record.destination)->record);
    add({.kind = "binding",
         .vhost = record.vhost,
         .name = record.destination,
         .related = record.source},
        before, after, is_brief);
  }

  template <typename Record>
  void add(AuditEvent event, const Shared<Record>& before,
           const std::type_identity_t<Shared<Record>>& after, bool is_brief = false) {
    if (before && after && *before == *after) return;
    event.action = !after ? "deleted" : before ? "changed" : "created";
    event.add_details = [before, after](boost::json::object& details) {
      if (before) details["before"] = audited_json(*before);
      if (after) details["after"] = audited_json(*after);
    };
    add(std::move(event), is_brief);
  }
  void add(AuditEvent event, bool is_brief) {
    event.actor = audit.actor_;
    event.category = category_of(*event.actor, is_brief);
    audit.events_.push_back(std::move(event));
  }
};

void ChangeAudit::describe(const Change& change) {
  if (actor_) std::visit(Description{*this}, change);
}

void ChangeAudit::explain_last(std::string_view reason) {
  assert(!actor_ || !events_.empty());
  if (actor_) events_.back().reason = reason;
}

void ChangeAudit::count_last(std::uint64_t messages) {
  assert(!actor_ || !events_.empty());
  if (actor_) events_.back().messages = messages;
}

void ChangeAudit::describe_completed_deletion(const std::string& vhost, const std::string& name) {
  if (actor_)
    Description{*this}.add({.kind = "queue", .action = "deleted", .vhost = vhost, .name = name},
                           false);
}

void ChangeAudit::describe_losses(const std::string& node, const QueueLosses& losses) {
  if (!actor_) return;
  for (const QueueLoss& loss : losses) events_.push_back(loss_event(actor_, node, loss));
}

AuditEvent loss_event(const ActorPtr& actor, const std::string& node, const QueueLoss& loss) {
  return {.actor = actor,
          .category = AuditCategory::kOperators,
          .kind = "queue",
          .action = loss.kind == QueueLoss::Kind::kLastCopy ? "last_copy_lost" : "majority_lost",
          .vhost = loss.vhost,
          .name = loss.name,
          .related = node,
          .reason = "node " + node + " was given up"};
}

void log_deletion(const AuditEvent& event) {
  if (event.action != "deleted" || (event.kind != "queue" && event.kind != "exchange")) return;
  const log::Level level =
      event.category == AuditCategory::kTemporary ? log::Level::kDebug : log::Level::kInfo;
  if (!event.reason.empty()) {
    log::write(log::Category::kTopology, level, "{} '{}' in vhost '{}' was deleted, because {}",
               event.kind, event.name, event.vhost, event.reason);
  } else if (event.kind == "exchange") {
    log::write(log::Category::kTopology, level,
               "user '{}' from {} has deleted exchange '{}' in vhost '{}'", event.actor->user,
               event.actor->address, event.name, event.vhost);
  }
}

}  // namespace coney
