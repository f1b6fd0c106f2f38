#pragma once
// The shovels and federation links that parameters, policies and the configuration ask for. Values
// for any thread.

#include <map>

#include "broker/bridge/bridge_status.h"
#include "broker/bridge/move/move_order.h"
#include "broker/config/config.h"
#include "broker/topology/catalog.h"

namespace coney {

struct BridgePlan {
  BridgeKind kind{};
  std::string vhost;  // empty: a static shovel, which is this node's
  std::string name;   // of the shovel, or of the upstream
  amqp::Table definition;
  std::string cluster, policy;
  std::shared_ptr<const ParameterRecord> parameter;  // of a dynamic shovel
  std::shared_ptr<const ExchangeRecord> exchange;
  std::shared_ptr<const QueueRecord> queue;
  std::shared_ptr<const moving::MoveOrder> move;
  // These change while it runs.
  BindingSet bindings;
  QueueId queue_id;
  // These count when it begins; see StreamPlace.
  std::string stream_place;
  StoredQueueId local_stream{};  // Is set if the source is a stream of this cluster.

  // The same on each node.
  std::string id() const;
  // Else the bridge begins anew.
  bool continues(const BridgePlan& before) const;

  // ---- of the definition ----
  // `key` may begin with "src-" or "dest-" where older versions had it without. Null: not given.
  const amqp::Value* find(std::string_view key) const;
  std::optional<std::string> text(std::string_view key) const;
  // Within 0 and 2^40.
  std::optional<std::int64_t> number(std::string_view key) const;
  std::optional<bool> flag(std::string_view key) const;
  amqp::Table table(std::string_view key) const;
  bool acknowledges() const { return text("ack-mode") != "no-ack"; }
  bool awaits_confirms() const { return acknowledges() && text("ack-mode") != "on-publish"; }
  // `end` is "src-" or "dest-".
  bool is_amqp10(const std::string& end) const {
    return kind == BridgeKind::kShovel && text(end + "protocol") == "amqp10";
  }
  const char* shovel_type() const { return parameter ? "dynamic" : "static"; }
};

struct BridgePlans {
  std::map<std::string, BridgePlan> by_id;
  bool federates = false;  // queues, exchanges and bindings may change them
  Catalog::Nodes nodes;
};
BridgePlans plan_bridges(const Catalog& catalog, const Config& config);

// What is wrong with one of them, a sentence without secrets.
std::optional<std::string> check_static_shovels(const Config& config);

}  // namespace coney
