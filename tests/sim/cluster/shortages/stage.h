#pragma once
// What several shortages set up and measure.

#include <vector>

#include "tests/sim/cluster/activities/claim.h"
#include "tests/sim/cluster/checks/probes.h"
#include "tests/sim/cluster/checks/staging.h"
#include "tests/sim/cluster/consumer.h"
#include "tests/sim/cluster/publisher.h"
#include "tests/sim/cluster/setup.h"
#include "tests/sim/cluster/shortages/shortage.h"

namespace coney::sim::cluster {

constexpr std::size_t kKilobyte = 1000, kMegabyte = 1000 * kKilobyte;

// The three nodes in a random order.
struct Cast {
  Node &first, &second, &third;
};
Cast cast_of(World& world, Dice& dice);

// Declares a queue with its leader at the node, and with no arguments but these. A classic queue
// has one replica, and the other types have three unless the arguments say otherwise.
Queue& plain_queue(World& world, Dice& dice, Node& leader, QueueType type,
                   const amqp::Table& arguments = {});
// Publishes one message after the other, each when its predecessor is confirmed.
void publish_in_turn(World& world, Node& node, const Route& route, std::size_t count,
                     std::size_t size);
// Runs a session that has no reason to fail.
void with_client(Node& node, const std::function<void(Client&)>& session);

// Limits the bandwidth from one node to another while it lives.
class NarrowLink {
 public:
  NarrowLink(World& world, const Node& from, const Node& to, std::uint64_t bytes_per_second);
  NarrowLink(const NarrowLink&) = delete;
  NarrowLink& operator=(const NarrowLink&) = delete;
  ~NarrowLink() { route_.bandwidth = 0; }

  std::uint64_t carried() const { return route_.carried - carried_before_; }

 private:
  const Disturbance disturbance_;
  os::Network::Route& route_;
  const std::uint64_t carried_before_;
};

// Guarantee 13: how far the memory of the running nodes has grown since this was made.
class MemoryWatch {
 public:
  explicit MemoryWatch(const World& world);
  void check_peak(std::size_t most, std::string_view cause) const;

 private:
  std::vector<std::pair<os::Process*, std::size_t>> before_;
};

}  // namespace coney::sim::cluster
