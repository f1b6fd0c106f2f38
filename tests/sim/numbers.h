#pragma once
// The simplest state machine: numbered records, each submitted once to whoever leads.

#include <cstdint>
#include <set>

#include "tests/sim/cluster.h"

namespace coney::sim {

// What clients know: which numbers were confirmed.
struct NumbersLedger {
  std::uint64_t submitted = 0;
  std::set<std::uint64_t> confirmed;
};

class Numbers final : public GroupMachine {
 public:
  Numbers(World& world, NumbersLedger& ledger) : world_(world), ledger_(ledger) {}

  void submit_next(RaftGroup& group);

  void apply(RaftIndex index, const RaftEntry& entry) override;
  Payload state() const override;
  void restore(const Payload& state) override;

  const std::set<std::uint64_t>& numbers() const { return numbers_; }

 private:
  World& world_;
  NumbersLedger& ledger_;
  std::set<std::uint64_t> waiting_;  // submitted here
  std::set<std::uint64_t> numbers_;
};

class NumbersLoad {
 public:
  explicit NumbersLoad(World& world) : world_(world) {}

  std::unique_ptr<GroupMachine> make_machine() {
    return std::make_unique<Numbers>(world_, ledger_);
  }
  void begin(Cluster& cluster);
  std::uint64_t confirmed() const { return ledger_.confirmed.size(); }
  void stop() { stopped_ = true; }
  // Throws a Violation if the members differ, or if a confirmed record is missing.
  // REQUIRES: all members have applied the same entries.
  void check(Cluster& cluster);

 private:
  void submit(Cluster& cluster);

  World& world_;
  NumbersLedger ledger_;
  // Between records, at most. Without many an election is not followed by one for a while.
  Time pause_ = world_.dice.between(10, world_.dice.percent(50) ? 50 : 1000) * kMillisecond;
  bool stopped_ = false;
};

}  // namespace coney::sim
