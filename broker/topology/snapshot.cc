#include "broker/topology/snapshot.h"

#include <algorithm>
#include <map>
#include <tuple>

#include "broker/topology/overloaded.h"
#include "broker/topology/stored_changes.h"

namespace coney {
namespace {

void add_bindings(const Vhost& vhost, std::vector<std::pair<BindingNumber, BindingPtr>>& all) {
  for (const auto& [name, exchange] : vhost.exchanges) {
    for (const auto& [identity, outgoing] : exchange->outgoing) {
      all.emplace_back(outgoing.number, outgoing.binding);
    }
  }
}

void add(const Vhost& vhost, Changes& all) {
  all.push_back(VhostPut{vhost.record});
  if (vhost.tracing) all.push_back(TracingPut{vhost.record->name, true});
  for (const bool is_operator : {false, true}) {
    for (const CompiledPolicy& policy : vhost.policies->list(is_operator)) {
      all.push_back(PolicyPut{policy.record()});
    }
  }
  for (const auto& [key, parameter] : *vhost.parameters) all.push_back(ParameterPut{parameter});
  for (const auto& [name, exchange] : vhost.exchanges) {
    all.push_back(ExchangePut{exchange->record});
  }
  for (const auto& [name, queue] : vhost.queues) {
    all.push_back(QueuePut{.record = queue->record,
                           .id = queue->id,
                           .owner = queue->owner,
                           .stored_id = queue->stored_id,
                           .home = queue->home,
                           .members = queue->members,
                           .bootstrap_count = queue->bootstrap_count});
  }
}

void add(const User& user, Changes& all) {
  all.push_back(UserPut{user.record});
  for (const auto& [vhost, permissions] : user.permissions) {
    all.push_back(PermissionPut{permissions.record});
  }
  for (const auto& [vhost, topics] : user.topic_permissions) {
    for (const auto& [exchange, topic] : topics) all.push_back(TopicPermissionPut{topic.record});
  }
}

// ---- the identity of an object, and the change that removes it ----

// Objects are removed in this order.
enum class ObjectKind {
  kBinding,
  kQueue,
  kExchange,
  kParameter,
  kPolicy,
  kTopic,
  kPermission,
  kTracing,
  kGlobal,
  kUser,
  kVhost,
  kNode
};

struct Object {
  std::tuple<ObjectKind, std::string, std::string, std::string> key;
  std::optional<Change> removal{};
  bool is_replaced = true;  // Another Put with the same key replaces the object without a removal.
};

Object object_of(const Change& change) {
  return std::visit(
      Overloaded{
          [](const VhostPut& put) {
            const std::string& name = put.record->name;
            return Object{{ObjectKind::kVhost, name, "", ""}, VhostRemoved{name}};
          },
          [](const UserPut& put) {
            const std::string& name = put.record->name;
            return Object{{ObjectKind::kUser, name, "", ""}, UserRemoved{name}};
          },
          [](const PermissionPut& put) {
            const PermissionRecord& one = *put.record;
            return Object{{ObjectKind::kPermission, one.user, one.vhost, ""},
                          PermissionRemoved{one.user, one.vhost}};
          },
          [](const TopicPermissionPut& put) {
            const TopicPermissionRecord& one = *put.record;
            return Object{{ObjectKind::kTopic, one.user, one.vhost, one.exchange},
                          TopicPermissionRemoved{one.user, one.vhost, one.exchange}};
          },
          [](const PolicyPut& put) {
            const PolicyRecord& one = *put.record;
            return Object{
                {ObjectKind::kPolicy, one.vhost, one.is_operator ? "operator" : "", one.name},
                PolicyRemoved{one.vhost, one.is_operator, one.name}};
          },
          [](const ParameterPut& put) {
            const ParameterRecord& one = *put.record;
            return Object{{ObjectKind::kParameter, one.vhost, one.component, one.name},
                          ParameterRemoved{one.vhost, one.component, one.name}};
          },
          [](const GlobalParameterPut& put) {
            const std::string& name = put.record->name;
            return Object{{ObjectKind::kGlobal, name, "", ""}, GlobalParameterRemoved{name}};
          },
          [](const ExchangePut& put) {
            const ExchangeRecord& one = *put.record;
            return Object{{ObjectKind::kExchange, one.vhost, one.name, ""},
                          ExchangeRemoved{one.vhost, one.name},
                          false};
          },
          [](const QueuePut& put) {
            const QueueRecord& one = *put.record;
            return Object{{ObjectKind::kQueue, one.vhost, one.name, ""},
                          QueueRemoved{one.vhost, one.name, put.id},
                          false};
          },
          [](const BindingPut& put) {
            const BindingRecord& one = *put.record;
            return Object{{ObjectKind::kBinding, one.vhost, one.source, binding_identity(one)},
                          BindingRemoved{put.record}};
          },
          [](const NodePut& put) {
            const NodeNumber number = put.record->number;
            return Object{{ObjectKind::kNode, std::to_string(static_cast<int>(number)), "", ""},
                          NodeRemoved{number}};
          },
          [](const TracingPut& put) {
            return Object{{ObjectKind::kTracing, put.vhost, "", ""}, TracingPut{put.vhost, false}};
          },
          [](const auto&) { return Object{}; },  // Other changes do not occur in a snapshot.
      },
      change);
}

std::string content_of(const Change& change) {
  const auto* queue = std::get_if<QueuePut>(&change);
  if (!queue) return encode_changes({change});
  QueuePut anywhere = *queue;
  anywhere.id = {};
  // A queue with different replicas is still the same queue.
  anywhere.members.clear();
  anywhere.bootstrap_count = 0;
  return encode_changes({anywhere});
}

using Contents = std::map<decltype(Object::key), std::string>;

Contents contents_of(const Changes& changes) {
  Contents contents;
  for (const Change& change : changes) contents[object_of(change).key] = content_of(change);
  return contents;
}

const CatalogQueue* find(const Catalog& catalog, const QueueRecord& queue) {
  const Vhost* vhost = catalog.find_vhost(queue.vhost);
  return vhost ? vhost->find_queue(queue.name) : nullptr;
}

bool is_binding(const Change& change) {
  return std::holds_alternative<BindingPut>(change);
}

// Bindings keep their order, so all bindings from the first difference on are recreated.
void compare_bindings(const Catalog& left, const Changes& wanted, Changes& changes) {
  Changes present = everything_in(left);
  std::erase_if(present, [](const Change& change) { return !is_binding(change); });
  auto next = std::ranges::find_if(wanted, is_binding);
  auto at = present.begin();
  while (at != present.end() && next != wanted.end() &&
         object_of(*at).key == object_of(*next).key) {
    ++at;
    ++next;
  }
  for (; at != present.end(); ++at) changes.push_back(*object_of(*at).removal);
  changes.insert(changes.end(), next, wanted.end());
}

}  // namespace

Changes everything_in(const Catalog& catalog) {
  Changes all;
  std::vector<std::pair<BindingNumber, BindingPtr>> bindings;
  for (const auto& [name, vhost] : catalog.vhosts()) {
    add(*vhost, all);
    add_bindings(*vhost, bindings);
  }
  for (const auto& [name, user] : catalog.users()) add(user, all);
  for (const auto& [name, parameter] : catalog.global_parameters()) {
    all.push_back(GlobalParameterPut{parameter});
  }
  for (const auto& [number, node] : catalog.nodes()) all.push_back(NodePut{node});
  std::ranges::sort(bindings, {}, [](const auto& one) { return one.first; });
  for (auto& [number, binding] : bindings) all.push_back(BindingPut{std::move(binding)});
  return all;
}

Changes difference(const Changes& present, const Changes& wanted) {
  const Contents before = contents_of(present), after = contents_of(wanted);
  std::vector<Object> gone;
  for (const Change& change : present) {
    Object object = object_of(change);
    const auto found = after.find(object.key);
    const bool stays =
        found != after.end() && (object.is_replaced || found->second == before.at(object.key));
    if (!stays) gone.push_back(std::move(object));
  }
  std::ranges::stable_sort(gone, {},
                           [](const Object& one) { return std::get<ObjectKind>(one.key); });

  Changes changes;
  Catalog left;
  for (const Change& change : present) left.apply(change);
  const auto apply = [&](const Change& change) {
    left.apply(change);
    changes.push_back(change);
  };
  for (const Object& object : gone) apply(*object.removal);
  const Contents kept = contents_of(everything_in(left));
  for (const Change& change : wanted) {
    if (is_binding(change)) continue;
    const auto found = kept.find(object_of(change).key);
    if (found == kept.end() || found->second != content_of(change)) apply(change);
    const auto* queue = std::get_if<QueuePut>(&change);
    const CatalogQueue* known = queue ? find(left, *queue->record) : nullptr;
    if (known && known->members != queue->members) {
      apply(QueueMembersPut{queue->record->vhost, queue->record->name, known->id, queue->members,
                            queue->bootstrap_count});
    }
  }
  compare_bindings(left, wanted, changes);
  return changes;
}

}  // namespace coney
