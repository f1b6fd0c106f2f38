#include "broker/services/duty.h"

#include <algorithm>
#include <functional>

namespace coney {

Duty::Rank Duty::rank_of(const Candidate& candidate) const {
  const auto number = static_cast<std::uint64_t>(candidate.node);
  if (order_ == Order::kNumber) return {0, "", number};
  if (order_ == Order::kSeniority) return {candidate.started_at, candidate.name, 0};
  const std::uint64_t mixed = (task_ + number) * 0x9E3779B97F4A7C15U;
  return {0, "", ~((mixed ^ mixed >> 32) * 0xBF58476D1CE4E5B9U)};
}

std::optional<NodeNumber> Duty::holder() const {
  if (candidates_.empty()) return std::nullopt;
  return std::ranges::min(candidates_, {}, std::bind_front(&Duty::rank_of, this)).node;
}

std::size_t Duty::place_of(const Candidate& candidate) const {
  const auto is_before = [this, own = rank_of(candidate)](const Candidate& other) {
    return rank_of(other) < own;
  };
  return static_cast<std::size_t>(std::ranges::count_if(candidates_, is_before));
}

}  // namespace coney
