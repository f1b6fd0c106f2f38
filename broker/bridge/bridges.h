#pragma once
// The shovels and federation links of a node, on a thread of their own. In a cluster each runs on
// one of the nodes that can be reached, which all of them work out alike. While nodes do not see
// each other it may run twice; that costs order, and no message.

#include <atomic>
#include <mutex>
#include <set>
#include <thread>

#include "broker/bridge/bridge_plan.h"
#include "broker/shard/event_loop.h"
#include "broker/shard/server_context.h"

namespace coney {

class BridgeTask;

class Bridges {
 public:
  static constexpr std::chrono::milliseconds kTick{50};

  explicit Bridges(const ServerContext& server);
  ~Bridges();

  // Main thread, while the shards run.
  void start();
  void stop();

  // ---- any thread ----
  // REQUIRES: the shards have been sent them.
  void apply(const Changes& changes);
  // `then` is called on the bridges' thread, and must not wait there.
  void report(const std::function<void(std::vector<BridgeStatus>)>& then);
  void restart(const std::string& id);

 private:
  using Clock = EventLoop::Clock;
  struct Running {
    std::unique_ptr<BridgeTask> bridge;
    bool leaves = false;  // once it has ended
    std::optional<BridgeStatus::State> state;
    std::string error;
    std::uint64_t since = 0;
    bool is_held_up = false;
  };
  struct AbleNodes {
    std::vector<NodeNumber> all, with_amqp10;
    bool operator==(const AbleNodes&) const = default;
  };

  void run();
  void tick();
  void ask_for_plans();
  AbleNodes able_nodes() const;
  bool is_for_here(const std::string& id, const BridgePlan& plan) const;
  void follow_plans();
  void begin(const std::string& id);
  void end(const std::string& id, bool for_good);
  void turn(const std::string& id);
  void tell_of_state(Running& running);
  static void tell_of_refusal(Running& running);
  void announce(BridgeTask& bridge, const char* what);

  const ServerContext& server_;
  const std::shared_ptr<EventLoop> loop_ = std::make_shared<EventLoop>();
  std::atomic<bool> has_new_rules_{true};  // parameters, policies or nodes
  std::atomic<bool> has_new_objects_{false};

  // ---- the thread's own ----
  BridgePlans plans_;
  AbleNodes nodes_;
  std::map<std::string, Running> running_;
  std::set<std::string> woken_;
  Clock::time_point may_plan_at_;
  bool ticks_ = false, is_stopping_ = false;
  std::thread thread_;
};

}  // namespace coney
