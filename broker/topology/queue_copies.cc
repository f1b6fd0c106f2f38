#include "broker/topology/queue_copies.h"

#include <algorithm>

namespace coney {

bool QueueCopies::has_member(NodeNumber node) const {
  return std::ranges::count(members, node, &QueueCopy::node) != 0;
}

QueueCopy QueueCopies::at(NodeNumber node) const {
  const auto found = std::ranges::find(members, node, &QueueCopy::node);
  return found == members.end() ? QueueCopy{node} : *found;
}

bool QueueCopies::has_majority() const {
  return 2 * std::ranges::count_if(members, &QueueCopy::is_current) >
         std::ranges::count_if(members, &QueueCopy::votes);
}

bool QueueCopies::has_majority_without(NodeNumber node) const {
  const auto remains = [node](const QueueCopy& copy) { return copy.node != node && copy.counts(); };
  return 2 * std::ranges::count_if(members, remains) >
         std::ranges::count_if(members, &QueueCopy::votes);
}

std::optional<QueueLoss::Kind> QueueCopies::loss_without(NodeNumber node) const {
  if (!at(node).votes || has_majority_without(node)) return std::nullopt;
  const auto remains = [node](const QueueCopy& copy) { return copy.node != node && copy.has_data; };
  return std::ranges::any_of(members, remains) ? QueueLoss::Kind::kMajority
                                               : QueueLoss::Kind::kLastCopy;
}

}  // namespace coney
