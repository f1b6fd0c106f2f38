#include "broker/topology/queue_members.h"

#include <algorithm>
#include <array>
#include <boost/container_hash/hash.hpp>
#include <cassert>
#include <functional>
#include <span>

#include "broker/model/policy/effective_value.h"
#include "broker/topology/placement.h"

namespace coney {
namespace {

constexpr std::size_t kUsual = 3;

const amqp::Value* policy_value(std::string_view key, const PolicyMatch& policies) {
  const PolicyKey* known = find_policy_key(key);
  return known ? choose_value(*known, nullptr, policies).value : nullptr;
}

// Returns the value of a queue argument, or else of a policy key, with one of these names.
template <std::size_t n>
const amqp::Value* asked_for(const QueueRecord& queue, const PolicyMatch& policies,
                             const std::array<std::string_view, n>& names) {
  for (const std::string_view name : names) {
    if (const amqp::Value* value = queue.arguments.find("x-" + std::string(name))) return value;
  }
  for (const std::string_view name : names) {
    if (const amqp::Value* value = policy_value(name, policies)) return value;
  }
  return nullptr;
}

bool is_balanced(const QueueRecord& queue, const PolicyMatch& policies, bool by_default) {
  constexpr std::array<std::string_view, 2> kLocators = {"queue-leader-locator",
                                                         "queue-master-locator"};
  const amqp::Value* locator = asked_for(queue, policies, kLocators);
  return locator && locator->as_string() ? *locator->as_string() != "client-local" : by_default;
}

// Two replicas tolerate no failure, so Coney uses three if the cluster has them.
std::size_t as_many(std::int64_t wanted) {
  const auto count = static_cast<std::size_t>(std::max<std::int64_t>(wanted, 1));
  return count == 2 ? kUsual : count;
}

// Returns the nodes that a policy names, which may be none.
std::vector<MemberId> named(const amqp::Value* names, const std::vector<MemberId>& all,
                            const Catalog& catalog) {
  std::vector<MemberId> chosen;
  const amqp::Array* list = names ? names->as_array() : nullptr;
  for (const MemberId member : all) {
    const std::string_view name = catalog.node_name(node_of(member));
    const auto is_it = [name](const amqp::Value& each) {
      return each.as_string() && *each.as_string() == name;
    };
    if (list && std::ranges::any_of(*list, is_it)) chosen.push_back(member);
  }
  return chosen;
}

// Rotates the list, so that different queues start at different nodes. REQUIRES: it is not empty.
void begin_at(std::vector<MemberId>& nodes, StoredQueueId queue) {
  assert(!nodes.empty());
  const auto first = static_cast<std::uint64_t>(queue) % nodes.size();
  std::rotate(nodes.begin(), nodes.begin() + static_cast<std::ptrdiff_t>(first), nodes.end());
}

// Returns this node, followed by the other nodes in an order that depends on the queue.
std::vector<MemberId> in_turn(const Catalog& catalog, NodeNumber self, StoredQueueId queue) {
  std::vector<MemberId> others;
  MemberId own{};
  for (const auto& [number, node] : catalog.nodes()) {
    number == self ? void(own = node->member) : others.push_back(node->member);
  }
  if (!others.empty()) {
    begin_at(others, queue);
  }
  if (own != MemberId{}) others.insert(others.begin(), own);
  return others;
}

// Nodes in maintenance come last, because they are about to stop and do not lead.
void put_drained_last(std::vector<MemberId>& nodes, const Catalog& catalog) {
  std::stable_partition(nodes.begin(), nodes.end(), [&catalog](MemberId member) {
    const auto node = catalog.nodes().find(node_of(member));
    return node == catalog.nodes().end() || !node->second->drained;
  });
}

bool runs(const Catalog& catalog, const NodeStates& states, MemberId member) {
  return catalog.nodes().contains(node_of(member)) && states.runs(node_of(member));
}

// Nodes in maintenance come after the other running nodes, and nodes that are down come last.
void put_best_first(std::vector<MemberId>& nodes, const Catalog& catalog,
                    const NodeStates& states) {
  put_drained_last(nodes, catalog);
  std::stable_partition(nodes.begin(), nodes.end(),
                        [&](MemberId member) { return runs(catalog, states, member); });
}

struct Allowed {
  std::vector<MemberId> nodes;
  std::size_t count = nodes.size();  // How many of the nodes should have a replica.
};

// Returns false if no policy sets ha-mode.
bool apply_ha_mode(const PolicyMatch& policies, const Catalog& catalog, Allowed& allowed) {
  const amqp::Value* mode = policy_value("ha-mode", policies);
  if (!mode) return false;
  const amqp::Value* parameter = policy_value("ha-params", policies);
  const std::string text = mode->as_string() ? std::string(*mode->as_string()) : "all";
  if (text == "exactly" && parameter) {
    allowed.count = as_many(parameter->as_integer().value_or(kUsual));
  }
  std::vector<MemberId> chosen;
  if (text == "nodes") chosen = named(parameter, allowed.nodes, catalog);
  if (!chosen.empty()) allowed = {std::move(chosen)};
  return true;
}

// Returns the key that sets the number of replicas of a queue type that is always replicated. It is
// empty for classic queues, whose mirrors are set by policies.
std::string_view size_key_of(QueueType type) {
  switch (type) {
    case QueueType::kQuorum:
      return "quorum-initial-group-size";
    case QueueType::kStream:
      return "initial-cluster-size";
    case QueueType::kClassic:
      break;
  }
  return {};
}

// Compares node numbers, because a node that has lost its disk has a new member id.
bool contains(const std::vector<MemberId>& nodes, MemberId member) {
  return std::ranges::any_of(nodes,
                             [member](MemberId id) { return node_of(id) == node_of(member); });
}

// Orders the candidates for a queue's further replicas, so that each goes to a zone with the
// fewest. A stopped node gets its zone's turn while the running replicas remain a majority of
// `count`. REQUIRES: the best candidates come first.
void spread_over_zones(const Catalog& catalog, const NodeStates& states, const QueueRecord& queue,
                       StoredQueueId id, std::vector<MemberId> chosen, std::size_t count,
                       std::vector<MemberId>& candidates) {
  if (chosen.size() >= count) return;
  std::string tag =
      own_zone_tag(catalog, queue, parse_queue_type(queue.type).value_or(QueueType::kClassic));
  if (tag.empty()) tag = configured_zone_tag(catalog);
  if (tag.empty()) return;
  Zones zones = zones_by(catalog, tag);
  const auto is_stopped = [&](MemberId member) { return !runs(catalog, states, member); };
  const auto rank = [&](MemberId member) {
    const auto is_neighbour = [&](MemberId other) {
      return zones[node_of(other)] == zones[node_of(member)];
    };
    const bool costs_majority =
        is_stopped(member) &&
        std::cmp_greater_equal(2 * (std::ranges::count_if(chosen, is_stopped) + 1), count);
    // The last field shares the queues among the nodes of a zone.
    const std::array key{static_cast<std::uint64_t>(id),
                         static_cast<std::uint64_t>(node_of(member))};
    return std::tuple(contains(chosen, member), costs_majority,
                      std::ranges::count_if(chosen, is_neighbour), is_stopped(member),
                      !is_stopped(member) && catalog.nodes().at(node_of(member))->drained,
                      boost::hash_value(key));
  };
  for (auto next = candidates.begin(); next != candidates.end() && chosen.size() < count; ++next) {
    if (!chosen.empty())
      std::iter_swap(next, std::ranges::min_element(next, candidates.end(), {}, rank));
    chosen.push_back(*next);
  }
}

// Returns the current mirrors that may stay, in their order. If there are too many, mirrors on
// nodes that are down are dropped first.
std::vector<MemberId> staying_mirrors(const Catalog& catalog, const NodeStates& states,
                                      const CatalogQueue& queue, const Allowed& allowed) {
  std::vector<MemberId> best = queue.members;
  std::erase_if(best, [&allowed](MemberId member) { return !contains(allowed.nodes, member); });
  put_best_first(best, catalog, states);
  if (best.size() > allowed.count)
    spread_over_zones(catalog, states, *queue.record, queue.stored_id, {}, allowed.count, best);
  best.resize(std::min(best.size(), allowed.count));
  std::vector<MemberId> staying = queue.members;
  std::erase_if(staying, [&best](MemberId member) { return !contains(best, member); });
  return staying;
}

}  // namespace

bool has_running_majority(const Catalog& catalog, const NodeStates& states,
                          const std::vector<MemberId>& members) {
  std::size_t known = 0, running = 0;
  for (const MemberId member : members) {
    known += catalog.nodes().contains(node_of(member)) ? 1 : 0;
    running += runs(catalog, states, member) ? 1 : 0;
  }
  return 2 * running > known;
}

std::vector<MemberId> choose_members(const Catalog& catalog, NodeNumber self, const QueuePut& queue,
                                     bool spreads_leaders, const NodeStates& states) {
  const QueueRecord& record = *queue.record;
  const std::size_t asked_size = replicas_asked_for(catalog, record, queue.settings->type);
  const bool is_replicated = asked_size != 0 || queue.settings->mirrored;
  const Vhost* vhost = catalog.find_vhost(record.vhost);
  if (self == NodeNumber{} || !vhost || !record.durable || record.exclusive || !is_replicated) {
    return {};
  }
  const PolicyMatch policies = vhost->policies->match_queue(record.name, queue.settings->type);
  Allowed allowed{in_turn(catalog, self, queue.stored_id)};
  if (asked_size != 0) {
    allowed.count = asked_size;
  } else {
    apply_ha_mode(policies, catalog, allowed);
  }
  std::vector<MemberId>& all = allowed.nodes;
  put_best_first(all, catalog, states);
  spread_over_zones(catalog, states, record, queue.stored_id, {}, allowed.count, all);
  all.resize(std::min(all.size(), allowed.count));
  put_best_first(all, catalog, states);
  // A queue that could not elect a leader begins with fewer replicas, and grows later.
  while (!all.empty() && !has_running_majority(catalog, states, all)) all.pop_back();
  if (is_balanced(record, policies, spreads_leaders) && !all.empty()) {
    begin_at(all, queue.stored_id);
    put_best_first(all, catalog, states);
  }
  return all;
}

NodeNumber choose_home(const Catalog& catalog, NodeNumber self, const QueueRecord& queue,
                       bool spreads_leaders, const NodeStates& states, std::size_t turn) {
  const Vhost* vhost = catalog.find_vhost(queue.vhost);
  const bool is_plain = queue.type == "classic" && queue.durable && !queue.exclusive;
  if (catalog.nodes().size() < 2 || !is_plain || !vhost || vhost->find_queue(queue.name))
    return self;
  const PolicyMatch policies = vhost->policies->match_queue(queue.name, QueueType::kClassic);
  if (policy_value("ha-mode", policies) || !is_balanced(queue, policies, spreads_leaders))
    return self;
  std::vector<NodeNumber> candidates;
  for (const auto& [number, node] : catalog.nodes()) {
    if (states.runs(number) && !node->drained) candidates.push_back(number);
  }
  return candidates.empty() ? self : candidates[turn % candidates.size()];
}

std::vector<MemberId> choose_mirrors(const Catalog& catalog, NodeNumber self,
                                     const CatalogQueue& queue, const NodeStates& states) {
  const QueueRecord& record = *queue.record;
  const Vhost* vhost = catalog.find_vhost(record.vhost);
  const auto home = catalog.nodes().find(queue.home);
  if (!vhost || !record.durable || record.exclusive) return queue.members;
  if (queue.members.empty() && home == catalog.nodes().end()) return {};
  Allowed allowed{in_turn(catalog, self, queue.stored_id)};
  const PolicyMatch policies = vhost->policies->match_queue(record.name, QueueType::kClassic);
  if (!apply_ha_mode(policies, catalog, allowed)) {
    if (queue.members.size() <= 1) return queue.members;
    allowed = {queue.members, 1};
  }
  std::vector<MemberId> chosen = staying_mirrors(catalog, states, queue, allowed);
  if (queue.members.empty()) chosen.push_back(home->second->member);
  put_best_first(allowed.nodes, catalog, states);
  spread_over_zones(catalog, states, record, queue.stored_id, chosen, allowed.count, allowed.nodes);
  for (const MemberId node : allowed.nodes) {
    if (chosen.size() < allowed.count && !contains(chosen, node)) chosen.push_back(node);
  }
  // No replica is dropped in favour of nodes that are down. The reconciler tries again later.
  const auto stays = [&](MemberId member) {
    return contains(chosen, member) || !runs(catalog, states, member);
  };
  const bool is_safe =
      std::ranges::all_of(queue.members, stays) || has_running_majority(catalog, states, chosen);
  return is_safe ? chosen : queue.members;
}

bool policy_reverses(const Catalog& catalog, const CatalogQueue& queue, const NodeStates& states,
                     const std::vector<MemberId>& members, MemberId node) {
  if (queue.settings->type != QueueType::kClassic) return false;
  CatalogQueue changed;
  changed.record = queue.record;
  changed.stored_id = queue.stored_id;
  changed.members = members;
  // The choice depends on the node that reconciles, which may be any.
  return std::ranges::any_of(catalog.nodes(), [&](const auto& each) {
    return contains(choose_mirrors(catalog, each.first, changed, states), node) !=
           contains(members, node);
  });
}

std::size_t replicas_asked_for(const Catalog& catalog, const QueueRecord& queue, QueueType type) {
  const std::string_view key = size_key_of(type);
  if (key.empty()) return 0;
  // State has to survive whatever the definitions survive.
  if (purpose_of(queue.name, true) == QueuePurpose::kState)
    return std::max(kUsual, catalog.nodes().size());
  const Vhost* vhost = catalog.find_vhost(queue.vhost);
  const PolicyMatch policies =
      vhost ? vhost->policies->match_queue(queue.name, type) : PolicyMatch{};
  const amqp::Value* size = asked_for(queue, policies, std::array{key});
  if (size) return as_many(size->as_integer().value_or(kUsual));
  const auto configured =
      type == QueueType::kQuorum ? configured_quorum_replicas(catalog) : std::nullopt;
  return as_many(static_cast<std::int64_t>(configured.value_or(kUsual)));
}

std::vector<MemberId> choose_replicas(const Catalog& catalog, const CatalogQueue& queue,
                                      const NodeStates& states, NodeNumber newcomer) {
  const auto is_forgotten = [&catalog](MemberId id) {
    return !catalog.nodes().contains(node_of(id));
  };
  const std::size_t asked = replicas_asked_for(catalog, *queue.record, queue.settings->type);
  const auto forgotten =
      static_cast<std::size_t>(std::ranges::count_if(queue.members, is_forgotten));
  if (forgotten == 0 && queue.members.size() >= asked) return queue.members;
  // Without a majority the group cannot add replicas, and a new list would only hide that. A
  // takeover restores the majority once all nodes run.
  const auto is_down = [&states](const auto& node) { return !states.runs(node.first); };
  const auto running =
      std::ranges::count_if(queue.members, [&](MemberId id) { return runs(catalog, states, id); });
  if (forgotten != 0 && 2 * running <= std::ssize(queue.members) &&
      std::ranges::any_of(catalog.nodes(), is_down))
    return queue.members;

  std::vector<MemberId> members = queue.members;
  if (members.empty()) {  // The queue is older than the cluster.
    const auto home = catalog.nodes().find(queue.home);
    if (home == catalog.nodes().end() || !queue.record->durable) return {};
    members.push_back(home->second->member);
  }
  std::size_t vacancies = std::min(forgotten, asked - std::min(asked, members.size() - forgotten));
  std::vector<MemberId> placeholders = members;
  std::erase_if(placeholders, std::not_fn(is_forgotten));
  std::erase_if(members, is_forgotten);
  const bool grows_freely = queue.members.empty() || queue.bootstrap_count != 0 ||
                            queue.settings->purpose == QueuePurpose::kState;
  std::vector<MemberId> candidates = in_turn(catalog, {}, queue.stored_id);
  std::erase_if(candidates, [&](MemberId node) {
    return !states.runs(node_of(node)) || contains(members, node) ||
           catalog.nodes().at(node_of(node))->drained;
  });
  spread_over_zones(catalog, states, *queue.record, queue.stored_id, members, asked, candidates);
  for (const MemberId node : candidates) {
    if (members.size() >= asked) break;
    // Other queues wait until the newcomer has a link.
    const bool is_wanted =
        node_of(node) == newcomer ? !grows_freely : grows_freely || vacancies != 0;
    if (!is_wanted) continue;
    members.push_back(node);
    vacancies -= vacancies != 0 ? 1 : 0;
  }
  // A forgotten node stays in the list until another has taken its place.
  placeholders.resize(vacancies);
  members.insert(members.end(), placeholders.begin(), placeholders.end());
  const bool is_same = queue.members.empty() ? members.size() == 1
                                             : std::ranges::is_permutation(members, queue.members);
  return is_same ? queue.members : members;
}

std::uint64_t remaining_bootstrap_count(const CatalogQueue& queue,
                                        const std::vector<MemberId>& members) {
  if (queue.members.empty()) return 1;
  const auto first_nodes = std::span(queue.members).first(queue.bootstrap_count);
  const bool are_there = members.size() >= first_nodes.size() &&
                         std::equal(first_nodes.begin(), first_nodes.end(), members.begin());
  return are_there ? queue.bootstrap_count : 0;
}

}  // namespace coney
