#pragma once
// Compares RabbitMQ with what has arrived, and decides whether it can be switched off. Pure.

#include "mgmt-ui/features/moving/rabbit_api.h"

namespace coney::management::moving_in {

struct ComparedQueue {
  enum class State : std::uint8_t { kDone, kMoving, kHasConsumers, kBlocked };

  std::string vhost, name, type;
  std::uint64_t at_start = 0, at_rabbitmq = 0;
  State state = State::kBlocked;
  std::string reason{};
  bool has_stream_publishers = false;
  bool is_current = true;  // The queue was found done after RabbitMQ had been asked.
};

struct Comparison {
  std::vector<ComparedQueue> queues{};
  std::vector<std::string> obstacles{};    // Sentences. RabbitMQ is still needed if there is any.
  std::vector<std::string> differences{};  // Of the definitions. They are no obstacle.
};

// Whether RabbitMQ has other connections than those of the move.
bool has_clients(const Remote& remote);

// `tasks` is a list of the fields of all nodes' tasks; see broker/bridge/move/move_tasks.h. They
// were asked for `age` after RabbitMQ had answered.
Comparison compare(const moving::MoveOrder& order, const Remote& remote, const Catalog& own,
                   const boost::json::value& tasks, std::chrono::milliseconds age);

}  // namespace coney::management::moving_in
