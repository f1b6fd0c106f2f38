#include "tests/sim/numbers.h"

#include "persistence/encoding.h"

namespace coney::sim {

void Numbers::submit_next(RaftGroup& group) {
  const std::uint64_t number = ++ledger_.submitted;
  std::string bytes(sizeof number, '\0');
  encoding::store(bytes.data(), number);
  if (group.submit(std::make_shared<const std::string>(std::move(bytes)), world_.now()))
    waiting_.insert(number);
}

void Numbers::apply(RaftIndex index, const RaftEntry& entry) {
  world_.history.committed(index, entry);
  if (entry.kind != RaftEntry::Kind::kOperations) return;
  const auto number = encoding::load<std::uint64_t>(entry.payload->data());
  numbers_.insert(number);
  if (waiting_.erase(number) != 0) ledger_.confirmed.insert(number);
}

Payload Numbers::state() const {
  std::string bytes(numbers_.size() * sizeof(std::uint64_t), '\0');
  char* to = bytes.data();
  for (const std::uint64_t number : numbers_) to = encoding::store(to, number);
  return std::make_shared<const std::string>(std::move(bytes));
}

void Numbers::restore(const Payload& state) {
  numbers_.clear();
  for (std::size_t at = 0; state && at < state->size(); at += sizeof(std::uint64_t))
    numbers_.insert(numbers_.end(), encoding::load<std::uint64_t>(state->data() + at));
}

void NumbersLoad::begin(Cluster& cluster) {
  submit(cluster);
}

void NumbersLoad::submit(Cluster& cluster) {
  world_.schedule.after(1 + world_.dice.below(pause_), [this, &cluster] {
    for (int number = 1; number <= kNodes && !stopped_; ++number) {
      Node& node = cluster.node(number);
      if (!node.up() || !node.group()->leads()) continue;
      static_cast<Numbers*>(node.machine())->submit_next(*node.group());
      node.finish_turn();
    }
    submit(cluster);
  });
}

void NumbersLoad::check(Cluster& cluster) {
  const auto& numbers = static_cast<Numbers*>(cluster.leader()->machine())->numbers();
  for (int number = 1; number <= kNodes; ++number) {
    Node& node = cluster.node(number);
    if (node.up() && static_cast<Numbers*>(node.machine())->numbers() != numbers)
      throw Violation(fmt::format("node {} has other records than the leader", number));
  }
  for (const std::uint64_t number : ledger_.confirmed)
    if (!numbers.contains(number))
      throw Violation(fmt::format("record {} was confirmed and is lost", number));
}

}  // namespace coney::sim
