#pragma once
// Random settings of queues. The keys come from the broker's own tables of arguments and policy
// keys, and a run fails if a key there has no values here.

#include <optional>
#include <string>

#include "amqp/table.h"
#include "broker/model/arguments/queue_type.h"
#include "tests/sim/dice.h"

namespace coney::sim::cluster {

// No run reaches this number of messages, bytes or milliseconds, even with wrong clocks.
inline constexpr std::int64_t kOutOfReach = 2'000'000'000;

struct Settings {
  QueueType type = QueueType::kClassic;
  amqp::Table arguments, policy;

  // `key` is without its "x-". An argument hides the policy's value.
  const amqp::Value* find(const std::string& key) const;
  bool has(const std::string& key) const { return find(key) != nullptr; }
  bool says(const std::string& key, std::string_view word) const;
  std::optional<std::int64_t> number(const std::string& key) const;
  // The lower one of the argument and the policy's value, if a run can reach it.
  std::optional<std::int64_t> limit(const std::string& key) const;

  bool is_replicated() const { return type != QueueType::kClassic || has("ha-mode"); }
  // How many replicas it asks for in a cluster of so many nodes.
  std::size_t replicas(std::size_t nodes) const;
  bool keeps_dead_letters() const;
};

// How likely a queue is to get each key.
struct Odds {
  unsigned percent = 0;
  std::string_view common_key{};  // This one is likely in any case.
  unsigned rule_percent = 0;      // For groups, rates, delivery times and their like.
};

// One of the keys that change most of a queue's behaviour, or none.
std::string_view draw_common_key(Dice& dice);
// Dead letters go to the exchange "dead.NAME".
amqp::Table draw_arguments(Dice& dice, QueueType type, const std::string& name, Odds odds = {});
amqp::Table draw_policy(Dice& dice, QueueType type, const std::string& name, Odds odds);
// Adds limits that are out of reach. The queue has to track them, but has no excuse for a loss.
void draw_distant_limits(Dice& dice, Settings& settings);
// Adds the ha-* keys.
void draw_mirroring(Dice& dice, std::size_t nodes, amqp::Table& policy);

std::string to_json(const amqp::Table& table);

}  // namespace coney::sim::cluster
