#include "broker/bridge/bridges.h"

#include "broker/base/log/log.h"
#include "broker/bridge/federation_link.h"
#include "broker/bridge/move/move_tasks.h"
#include "broker/bridge/shovel.h"
#include "broker/services/duty.h"
#include "broker/shard/peer_links.h"
#include "broker/shard/shard.h"
#include "broker/shard/shard_routes.h"
#include "persistence/thread_name.h"

namespace coney {
namespace {

// For what is under way, when one bridge ends and when the node does.
constexpr std::chrono::milliseconds kGraceOfOne{5000}, kGraceOfAll{700};

template <typename... Kinds>
bool has_change_of(const Changes& changes) {
  return std::ranges::any_of(
      changes, [](const Change& each) { return (std::holds_alternative<Kinds>(each) || ...); });
}

std::unique_ptr<BridgeTask> make_task(const BridgeContext& context, const BridgePlan& plan) {
  if (plan.kind == BridgeKind::kQueueFetch) return moving::make_queue_fetcher(context, plan);
  if (plan.kind == BridgeKind::kStreamCopy) return moving::make_stream_copy(context, plan);
  return (plan.exchange ? make_exchange_link
          : plan.queue  ? make_queue_link
                        : make_shovel)(context, plan);
}

std::string title_of(const BridgePlan& plan) {
  if (plan.kind == BridgeKind::kQueueFetch)
    return fmt::format("move of the queues in vhost '{}'", plan.vhost);
  if (plan.kind == BridgeKind::kStreamCopy)
    return fmt::format("move of the stream '{}' in vhost '{}'", plan.name, plan.vhost);
  if (plan.vhost.empty()) return fmt::format("static shovel '{}'", plan.name);
  if (plan.kind == BridgeKind::kShovel)
    return fmt::format("shovel '{}' in vhost '{}'", plan.name, plan.vhost);
  return fmt::format("link of '{}' in vhost '{}' to upstream '{}'",
                     plan.queue ? plan.queue->name : plan.exchange->name, plan.vhost, plan.name);
}

log::Category log_category_of(const BridgePlan& plan) {
  return plan.exchange || plan.queue ? log::Category::kFederation : log::Category::kShovel;
}

}  // namespace

Bridges::Bridges(const ServerContext& server) : server_(server) {}

Bridges::~Bridges() {
  stop();
}

void Bridges::start() {
  thread_ = std::thread([this] { run(); });
}

void Bridges::stop() {
  if (!thread_.joinable()) return;
  loop_->post([this] {
    is_stopping_ = true;
    for (const auto& [id, running] : running_) end(id, false);
  });
  thread_.join();
}

void Bridges::apply(const Changes& changes) {
  has_new_objects_ = true;
  if (!has_change_of<ParameterPut, ParameterRemoved, GlobalParameterPut, GlobalParameterRemoved,
                     PolicyPut, PolicyRemoved, VhostRemoved, NodePut, NodeRemoved>(changes))
    return;
  has_new_rules_ = true;
  loop_->wake();
}

void Bridges::report(const std::function<void(std::vector<BridgeStatus>)>& then) {
  loop_->post([this, then] {
    std::vector<BridgeStatus> all;
    for (const auto& [id, running] : running_) {
      BridgeTask& bridge = *running.bridge;
      all.push_back({id, bridge.plan().kind, bridge.plan().vhost, bridge.state(), running.since,
                     bridge.fields()});
    }
    then(std::move(all));
  });
}

void Bridges::restart(const std::string& id) {
  loop_->post([this, id] {
    if (running_.contains(id)) end(id, false);
  });
}

// ---- the thread ----

void Bridges::run() {
  name_this_thread("bridges");
  std::mutex unshared;  // no other thread ever has the loop
  std::unique_lock owner(unshared);
  while (!is_stopping_ || !running_.empty()) {
    ask_for_plans();
    const bool has_work =
        has_new_rules_ || plans_.federates || !plans_.by_id.empty() || !running_.empty();
    if (has_work && !std::exchange(ticks_, true))
      loop_->post_at(Clock::now() + kTick, [this] { tick(); });
    if (!woken_.empty()) loop_->wake();
    loop_->wait(owner);
    loop_->run_tasks(Clock::now());
    while (loop_->serve_socket()) {
    }
    for (const std::string& id : std::exchange(woken_, {})) turn(id);
  }
}

void Bridges::tick() {
  ticks_ = false;
  if (able_nodes() != nodes_) follow_plans();
  for (const auto& [id, running] : running_) woken_.insert(woken_.end(), id);
}

// A shard has the catalog. Whatever changes, it spends a twentieth of its time on this at most.
void Bridges::ask_for_plans() {
  if (!has_new_rules_ && !(plans_.federates && has_new_objects_)) return;
  if (Clock::now() < may_plan_at_ || is_stopping_) return;
  has_new_rules_ = has_new_objects_ = false;
  may_plan_at_ = Clock::time_point::max();
  Shard* shard = server_.shards.back();
  shard->deliver_task([this, shard] {
    const Clock::time_point began = Clock::now();
    BridgePlans plans = plan_bridges(shard->catalog(), shard->config());
    loop_->post(
        [this, plans = std::move(plans), next = began + 20 * (Clock::now() - began)]() mutable {
          may_plan_at_ = next;
          plans_ = std::move(plans);
          follow_plans();
        });
  });
}

Bridges::AbleNodes Bridges::able_nodes() const {
  AbleNodes nodes;
  const ClusterContext& cluster = server_.cluster;
  for (const auto& [number, node] : plans_.nodes) {
    const bool is_self = number == cluster.self;
    if (node->drained || !(is_self || (cluster.links && cluster.links->is_connected(number))))
      continue;
    nodes.all.push_back(number);
    if (is_self || versions_of(cluster.links).has(number, link_version::kAmqp10))
      nodes.with_amqp10.push_back(number);
  }
  return nodes;
}

// An older node never runs a shovel of AMQP 1.0, so it is passed over.
bool Bridges::is_for_here(const std::string& id, const BridgePlan& plan) const {
  if (server_.cluster.self == NodeNumber{} || plan.vhost.empty()) return true;
  Duty duty = Duty::spread(std::stoull(id, nullptr, 16));
  const std::vector<NodeNumber>& nodes =
      plan.is_amqp10("src-") || plan.is_amqp10("dest-") ? nodes_.with_amqp10 : nodes_.all;
  for (const NodeNumber node : nodes) duty.add({node});
  return duty.holder() == server_.cluster.self;
}

void Bridges::follow_plans() {
  nodes_ = able_nodes();
  for (const auto& [id, running] : running_) {
    const auto plan = plans_.by_id.find(id);
    const bool is_gone = plan == plans_.by_id.end();
    const bool goes_on =
        !is_gone && is_for_here(id, plan->second) && plan->second.continues(running.bridge->plan());
    goes_on ? running.bridge->update(plan->second) : end(id, is_gone);
  }
  for (const auto& [id, plan] : plans_.by_id) begin(id);
}

// If it is to run here, and does not.
void Bridges::begin(const std::string& id) {
  const auto found = plans_.by_id.find(id);
  if (is_stopping_ || running_.contains(id) || found == plans_.by_id.end() ||
      !is_for_here(id, found->second))
    return;
  const BridgePlan& plan = found->second;
  Running& running = running_[id];
  running.bridge = make_task({server_, loop_, [this, id] { woken_.insert(id); }}, plan);
  tell_of_state(running);
  woken_.insert(id);
}

void Bridges::end(const std::string& id, bool for_good) {
  Running& running = running_.at(id);
  running.leaves = true;
  running.bridge->stop(for_good, Clock::now() + (is_stopping_ ? kGraceOfAll : kGraceOfOne));
  woken_.insert(id);
}

void Bridges::turn(const std::string& id) {
  const auto found = running_.find(id);
  if (found == running_.end()) return;
  Running& running = found->second;
  running.bridge->turn(Clock::now());
  tell_of_state(running);
  tell_of_refusal(running);
  if (!running.leaves || !running.bridge->has_ended()) return;
  announce(*running.bridge, "removed");
  // The last place has not come back through the definitions yet.
  if (const auto next = plans_.by_id.find(id); next != plans_.by_id.end())
    next->second.stream_place = running.bridge->plan().stream_place;
  running_.erase(found);
  begin(id);
}

// ---- who is told ----

void Bridges::tell_of_state(Running& running) {
  BridgeTask& bridge = *running.bridge;
  if (running.state == bridge.state() && running.error == bridge.error()) return;
  running.state = bridge.state();
  running.error = bridge.error();
  running.since =
      static_cast<std::uint64_t>(std::chrono::system_clock::to_time_t(server_.wall_clock()));
  const log::Category category = log_category_of(bridge.plan());
  if (running.state == BridgeStatus::State::kRunning)
    log::info(category, "{} runs", title_of(bridge.plan()));
  if (running.state == BridgeStatus::State::kFailed)
    log::warning(category, "{}: {}", title_of(bridge.plan()), running.error);
  announce(bridge, "status");
}

void Bridges::tell_of_refusal(Running& running) {
  const BridgeTask& bridge = *running.bridge;
  if (std::exchange(running.is_held_up, bridge.is_held_up()) || !bridge.is_held_up()) return;
  log::warning(log_category_of(bridge.plan()), "{} is held up: {}", title_of(bridge.plan()),
               bridge.refusal());
}

void Bridges::announce(BridgeTask& bridge, const char* what) {
  if (is_part_of_move(bridge.plan().kind)) return;
  const bool is_shovel = bridge.plan().kind == BridgeKind::kShovel;
  BrokerEvent event{std::string(is_shovel ? "shovel.worker." : "federation.link.") + what,
                    bridge.fields()};
  if (is_shovel) event.headers.set("status", *event.headers.find("state"));
  Shard* shard = server_.shards.front();
  shard->deliver_task([shard, event = std::move(event)] { shard->routes().announce(event); });
}

}  // namespace coney
