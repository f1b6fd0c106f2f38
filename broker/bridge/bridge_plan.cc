#include "broker/bridge/bridge_plan.h"

#include <fmt/format.h>
#include <fmt/ranges.h>
#include <openssl/sha.h>

#include <boost/json.hpp>
#include <cmath>

#include "broker/bridge/stream_place.h"
#include "broker/topology/cluster_name.h"
#include "broker/topology/definitions/argument_json.h"
#include "broker/topology/parameter_component.h"

namespace coney {
namespace {

struct Upstream {
  std::string name;
  amqp::Table definition;
};

// Those of this component; what an earlier version has kept unchecked may be unusable.
std::map<std::string, amqp::Value> parameters_of(const Vhost& vhost, std::string_view component) {
  std::map<std::string, amqp::Value> values;
  for (const auto& [key, record] : *vhost.parameters) {
    if (key.first == component && !check_parameter(*record))
      values[key.second] = parameter_value_of(*record);
  }
  return values;
}

// `member`: of a set, which may say some things otherwise.
void add_member(const std::map<std::string, amqp::Value>& known, const amqp::Table& member,
                std::vector<Upstream>& to) {
  const auto upstream = known.find(*member.find("upstream")->as_string());
  if (upstream == known.end()) return;
  to.push_back({upstream->first, *upstream->second.as_table()});
  for (const auto& [key, value] : member) to.back().definition.set(key, value);
}

std::vector<Upstream> upstreams_of(const Vhost& vhost, const PolicyRecord& policy) {
  const auto entry = std::ranges::find_if(policy.definition, [](const auto& each) {
    return each.first.starts_with("federation-upstream");
  });
  if (entry == policy.definition.end() || !entry->second.as_string()) return {};
  const std::string& wanted = *entry->second.as_string();
  const bool is_set = entry->first.ends_with("-set"),
             is_pattern = entry->first.ends_with("-pattern");
  const auto known = parameters_of(vhost, "federation-upstream");
  std::vector<Upstream> upstreams;
  if (is_set && wanted != "all") {
    const amqp::Value set = parameters_of(vhost, "federation-upstream-set")[wanted];
    if (!set.as_array()) return {};
    for (const amqp::Value& member : *set.as_array())
      add_member(known, *member.as_table(), upstreams);
    return upstreams;
  }
  const auto pattern = Pattern::compile(is_pattern ? wanted : "");
  for (const auto& [name, value] : known) {
    if (is_pattern ? pattern && pattern->matches(name) : is_set || name == wanted)
      upstreams.push_back({name, *value.as_table()});
  }
  return upstreams;
}

StoredQueueId local_stream_of(const Catalog& catalog, const BridgePlan& plan) {
  const auto name = plan.kind == BridgeKind::kShovel ? plan.text("src-queue") : std::nullopt;
  if (!name) return {};
  const AmqpUri uri = uris_in(plan.definition, "src-").front();
  const Vhost* vhost = uri.host.empty() ? catalog.find_vhost(uri.vhost) : nullptr;
  const CatalogQueue* queue = vhost ? vhost->find_queue(*name) : nullptr;
  return queue && queue->settings->type == QueueType::kStream ? queue->stored_id : StoredQueueId{};
}

class Planner {
 public:
  explicit Planner(std::string cluster) : cluster_(std::move(cluster)) {}

  void add(BridgePlan plan) {
    const auto lacks = [&plan](const char* end) { return uris_in(plan.definition, end).empty(); };
    if (plan.kind == BridgeKind::kShovel ? lacks("src-") || lacks("dest-") : lacks("")) return;
    plan.cluster = cluster_;
    std::string id = plan.id();
    plans.by_id.emplace(std::move(id), std::move(plan));
  }

  void add_shovels(const Vhost& vhost) {
    for (const auto& [name, value] : parameters_of(vhost, "shovel")) {
      add({.vhost = vhost.record->name,
           .name = name,
           .definition = *value.as_table(),
           .parameter = vhost.parameters->at({"shovel", name})});
    }
  }

  void add_links(const Vhost& vhost) {
    upstreams_.clear();
    for (const CompiledPolicy& policy : vhost.policies->user) {
      auto upstreams = upstreams_of(vhost, *policy.record());
      if (!upstreams.empty()) upstreams_[policy.record().get()] = std::move(upstreams);
    }
    if (upstreams_.empty()) return;
    plans.federates = true;
    for (const auto& [name, exchange] : vhost.exchanges) {
      const PolicyRecord* policy = vhost.policies->user.match_exchange(name);
      if (!upstreams_.contains(policy) || exchange->is_default() || exchange->record->internal)
        continue;
      BridgePlan plan{.kind = BridgeKind::kExchangeLink, .exchange = exchange->record};
      for (const auto& [identity, each] : exchange->outgoing) plan.bindings.insert(each.binding);
      add_links(*policy, std::move(plan));
    }
    for (const auto& [name, queue] : vhost.queues) {
      const PolicyRecord* policy = vhost.policies->user.match_queue(name, queue->settings->type);
      const bool may = queue->id.valid() && queue->settings->type != QueueType::kStream &&
                       !queue->record->exclusive &&
                       !queue->record->arguments.find("x-internal-purpose");
      if (may && upstreams_.contains(policy))
        add_links(*policy,
                  {.kind = BridgeKind::kQueueLink, .queue = queue->record, .queue_id = queue->id});
    }
  }

  void add_move(const std::shared_ptr<const moving::MoveOrder>& move) {
    const auto add_task = [&](BridgeKind kind, const std::string& vhost, const std::string& name) {
      const BridgePlan plan{.kind = kind, .vhost = vhost, .name = name, .move = move};
      plans.by_id.emplace(plan.id(), plan);
    };
    for (const auto& [vhost, queues] : move->vhosts) {
      for (const auto& [name, queue] : queues) {
        if (queue.way != moving::Way::kStream) {
          add_task(BridgeKind::kQueueFetch, vhost, "");
        } else if (!move->stream_uris.empty()) {
          add_task(BridgeKind::kStreamCopy, vhost, name);
        }
      }
    }
  }

  BridgePlans plans;

 private:
  void add_links(const PolicyRecord& policy, BridgePlan plan) {
    plan.vhost = policy.vhost;
    plan.policy = policy.name;
    for (const Upstream& upstream : upstreams_.at(&policy)) {
      plan.name = upstream.name;
      plan.definition = upstream.definition;
      add(plan);
    }
  }

  const std::string cluster_;
  std::map<const PolicyRecord*, std::vector<Upstream>> upstreams_;  // of one vhost
};

}  // namespace

std::string BridgePlan::id() const {
  const std::string here = exchange ? exchange->name : queue ? queue->name : "";
  std::string all = std::to_string(static_cast<int>(kind));
  for (const std::string& part :
       {vhost, name, here, text(exchange ? "exchange" : "queue").value_or(here)})
    all += fmt::format(" {} {}", part.size(), part);
  std::array<unsigned char, SHA256_DIGEST_LENGTH> digest{};
  SHA256(reinterpret_cast<const unsigned char*>(all.data()), all.size(), digest.data());
  return fmt::format("{:02x}", fmt::join(digest.begin(), digest.begin() + 8, ""));
}

// A shovel that is set again begins anew, as in RabbitMQ.
bool BridgePlan::continues(const BridgePlan& before) const {
  return definition == before.definition && parameter == before.parameter &&
         cluster == before.cluster && (!move || move->revision == before.move->revision);
}

const amqp::Value* BridgePlan::find(std::string_view key) const {
  const amqp::Value* value = definition.find(key);
  return value || (!key.starts_with("src-") && !key.starts_with("dest-"))
             ? value
             : definition.find(key.substr(key.find('-') + 1));
}

std::optional<std::string> BridgePlan::text(std::string_view key) const {
  const amqp::Value* value = find(key);
  return value && value->as_string() ? std::optional(*value->as_string()) : std::nullopt;
}

std::optional<std::int64_t> BridgePlan::number(std::string_view key) const {
  const amqp::Value* value = find(key);
  const double* real = value ? std::get_if<double>(&value->data) : nullptr;
  if (!real && !(value && value->is_integer())) return std::nullopt;
  return static_cast<std::int64_t>(
      std::ceil(std::clamp(real ? *real : static_cast<double>(*value->as_integer()), 0.0, 0x1p40)));
}

std::optional<bool> BridgePlan::flag(std::string_view key) const {
  const amqp::Value* value = find(key);
  return value ? value->as_bool() : std::nullopt;
}

amqp::Table BridgePlan::table(std::string_view key) const {
  const amqp::Value* value = find(key);
  return value && value->as_table() ? *value->as_table() : amqp::Table();
}

BridgePlans plan_bridges(const Catalog& catalog, const Config& config) {
  Planner planner(cluster_name(catalog, config));
  planner.plans.nodes = catalog.nodes();
  for (const auto& [name, definition] : config.static_shovels)
    planner.add({.name = name, .definition = definition});
  for (const auto& [name, vhost] : catalog.vhosts()) {
    planner.add_shovels(*vhost);
    planner.add_links(*vhost);
  }
  if (const auto move = moving::MoveOrder::in(catalog)) planner.add_move(move);
  for (auto& [id, plan] : planner.plans.by_id) {
    if (plan.kind != BridgeKind::kShovel) continue;
    const auto place = catalog.global_parameters().find(StreamPlace::parameter_of(plan, config));
    if (place != catalog.global_parameters().end()) plan.stream_place = place->second->value;
    plan.local_stream = local_stream_of(catalog, plan);
  }
  return std::move(planner.plans);
}

std::optional<std::string> check_static_shovels(const Config& config) {
  for (const auto& [name, definition] : config.static_shovels) {
    for (const std::string end : {"src", "dest"}) {
      const amqp::Value* given = definition.find(end + "-uri");
      if (given && given->as_array()->size() == uris_in(definition, end + "-").size()) continue;
      return fmt::format(
          "{}.{}_uri: expected amqp://user:password@host:port/vhost, with each part "
          "percent-encoded",
          name, end);
    }
    amqp::Table dynamic;
    for (const auto& [key, value] : definition) {
      if (!key.ends_with("-declarations")) dynamic.append(key, value);
    }
    const auto fault =
        check_parameter({"", "shovel", name, boost::json::serialize(table_to_json(dynamic))});
    if (fault) return name + ": " + fault->substr(0, fault->find('\n'));
  }
  return std::nullopt;
}

}  // namespace coney
