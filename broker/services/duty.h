#pragma once
// Chooses the node for a task that one node should do for all. Each node lists the candidates that
// it can reach, and nodes with the same list agree without a message. The choice needs no majority,
// so a task that must not run on both sides of a partition lists only nodes that have one. Pure.
//
// Nodes of different releases have to agree too, so an order must never change.

#include <cstdint>
#include <optional>
#include <string_view>
#include <tuple>
#include <vector>

#include "persistence/stored_ids.h"

namespace coney {

class Duty {
 public:
  // The name outlives the duty. It and the start count only for by_seniority().
  struct Candidate {
    NodeNumber node{};
    std::int64_t started_at = 0;
    std::string_view name{};
  };

  static Duty by_number() { return Duty(Order::kNumber); }
  // The node that has started first comes first, because it has seen the most.
  static Duty by_seniority() { return Duty(Order::kSeniority); }
  // Each of many tasks has its own order, so that only the tasks of a lost node move.
  static Duty spread(std::uint64_t task) { return Duty(Order::kSpread, task); }

  void add(const Candidate& candidate) { candidates_.push_back(candidate); }
  // Returns nullopt without candidates.
  std::optional<NodeNumber> holder() const;
  // The number of candidates that come before this one, which need not be listed.
  std::size_t place_of(const Candidate& candidate) const;

 private:
  enum class Order : std::uint8_t { kNumber, kSeniority, kSpread };
  using Rank = std::tuple<std::int64_t, std::string_view, std::uint64_t>;

  explicit Duty(Order order, std::uint64_t task = 0) : order_(order), task_(task) {}
  Rank rank_of(const Candidate& candidate) const;

  Order order_;
  std::uint64_t task_;
  std::vector<Candidate> candidates_;
};

}  // namespace coney
