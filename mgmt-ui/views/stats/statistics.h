#pragma once
// All statistics that the API shows, and the time they are of. Used by the management's thread; the
// clocks and the probe come from whoever makes it.
//
// Its times are those of a clock that nobody sets (broker/base/steady_time.h). What a client is to
// read as a date goes through date_of().

#include <functional>
#include <span>

#include "mgmt-ui/views/stats/node_stats.h"
#include "mgmt-ui/views/stats/stats_tables.h"

namespace coney::management {

class Statistics {
 public:
  static constexpr unsigned kTicksPerProbe = 5;
  static constexpr unsigned kTicksPerSweep = 60;

  using Clock = std::function<Millisecond()>;
  using Probe = std::function<NodeSample()>;

  // Without a clock time stands still, without a probe nothing is known of the machine.
  Statistics() : Statistics([] { return Millisecond{0}; }, [] { return NodeSample{}; }) {}
  Statistics(Clock clock, Probe probe) : Statistics(clock, clock, std::move(probe)) {}
  // `wall_clock` may be set at any time.
  Statistics(Clock clock, Clock wall_clock, Probe probe)
      : clock_(std::move(clock)),
        wall_clock_(std::move(wall_clock)),
        probe_(std::move(probe)),
        started_at_(clock_()) {}

  // Both are called before anything is taken, in this order. The catalog must outlive this.
  void join_cluster(NodeNumber self);
  void look_up_queues_in(const Catalog& catalog);
  // Of this node's shards.
  void take(std::span<const StatsEvent> events);
  // Once a second.
  void tick(const Catalog& catalog);

  // All histories begin anew.
  void reset() {
    tables_.forget_histories();
    if (own_) own_->forget_histories();
    node_.forget_history();
  }

  // Of all nodes.
  const StatsTables& tables() const { return tables_; }
  StatsTables& tables() { return tables_; }
  // Of this node's clients and of the queues that it has or leads: those of all nodes add up.
  const StatsTables& own() const { return own_ ? *own_ : tables_; }
  const NodeStats& node() const { return node_; }
  Millisecond now() const { return clock_(); }
  // In milliseconds since 1970, as the clock on the wall has it by now.
  Millisecond date_of(Millisecond time) const { return time + clock_was_set(); }
  // By how much, in whole seconds; modulo 2^64.
  Millisecond clock_was_set() const;
  Millisecond started_at() const { return started_at_; }
  // A restart may have brought more than has been told.
  bool is_restoring(QueueId id) const;
  // Too young for statistics, or not known yet after a restart.
  bool is_new(QueueId id) const;
  // When the queue was last used; when it was declared or the node started, if it never was.
  Millisecond used_at(QueueId id) const;
  Millisecond uptime() const { return clock_() - started_at_; }

 private:
  const Clock clock_, wall_clock_;
  const Probe probe_;
  const Millisecond started_at_;
  unsigned ticks_ = 0;
  HistoryBudget node_budget_{std::size_t{1} << 20};
  StatsTables tables_;
  NodeNumber self_{};
  std::unique_ptr<StatsTables> own_;  // null: there is no cluster
  NodeStats node_{node_budget_};
};

}  // namespace coney::management
