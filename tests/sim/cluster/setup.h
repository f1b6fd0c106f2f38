#pragma once
// The cluster and its topology before the first step.

#include "tests/sim/cluster/world.h"

namespace coney::sim::cluster {

// Starts the nodes, and declares the queues and the routes to them.
void set_up(World& world);

// A classic or quorum queue without further arguments. The caller declares it.
Queue& new_queue(World& world, Dice& dice, std::optional<QueueType> wanted = std::nullopt);
// Declares the queue and waits for the answer.
void declare(Client& client, const Queue& queue);
// Sets or clears the policy that has the queue's name.
CommandResult apply_policy(Node& node, const std::string& queue, const amqp::Table& policy);
// Notes what the queue's present settings allow it to do.
void note_settings(const World& world, Queue& queue);

}  // namespace coney::sim::cluster
