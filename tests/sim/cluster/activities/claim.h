#pragma once
// A step that stops a node has it for itself, and starts it again when it ends.

#include "tests/sim/cluster/world.h"

namespace coney::sim::cluster {

class Claim {
 public:
  Claim(World& world, Node& node) : disturbance_(world), node_(node) {
    assert(!node.is_claimed);
    node.is_claimed = true;
    world.has_restarted = true;
  }
  Claim(const Claim&) = delete;
  Claim& operator=(const Claim&) = delete;
  ~Claim() {
    if (!node_.process()) {
      note("starts {} with {} shards", node_.name(), node_.shards);
      node_.start();
    }
    node_.is_claimed = false;
  }

 private:
  const Disturbance disturbance_;
  Node& node_;
};

// A node's process stands still for as long as this lives.
class Pause {
 public:
  Pause(World& world, Node& node) : disturbance_(world), stalled_(node.stalled), node_(node) {
    assert(!node.is_claimed);
    node.is_claimed = true;
    note("pauses {}", node.name());
    process_.pause();
  }
  Pause(const Pause&) = delete;
  Pause& operator=(const Pause&) = delete;
  ~Pause() {
    note("resumes {}", node_.name());
    process_.resume();
    node_.is_claimed = false;
  }

 private:
  const Disturbance disturbance_;
  const Holding stalled_;
  Node& node_;
  os::Process& process_ = *node_.process();
};

// Null if the node that the dice have chosen is claimed.
inline Node* unclaimed_node(World& world, Dice& dice) {
  Node& node = world.any_node(dice);
  return node.is_claimed ? nullptr : &node;
}

inline Node& other_node(World& world, Dice& dice, const Node& node) {
  for (;;) {
    if (Node& other = world.any_node(dice); &other != &node) return other;
  }
}

// Routes that are cut for as long as this lives.
class Cuts {
 public:
  Cuts() = default;
  Cuts(const Cuts&) = delete;
  Cuts& operator=(const Cuts&) = delete;
  ~Cuts() {
    for (os::Network::Route* route : routes_) --route->cuts;
  }

  void cut(const Node& from, const Node& to) {
    ++routes_.emplace_back(&os::system().network.route(from.machine(), to.machine()))->cuts;
  }
  void cut_both_ways(const Node& one, const Node& other) {
    cut(one, other);
    cut(other, one);
  }
  void isolate(const World& world, const Node& node) {
    for (const Node& other : world.nodes) {
      if (&other != &node) cut_both_ways(node, other);
    }
  }

 private:
  std::vector<os::Network::Route*> routes_;
};

// Routes that are slower for as long as this lives.
class Delays {
 public:
  Delays() = default;
  Delays(const Delays&) = delete;
  Delays& operator=(const Delays&) = delete;
  ~Delays() {
    for (const auto& [route, delay] : routes_) route->delay -= delay;
  }

  void add(const Node& from, const Node& to, Time delay) {
    if (&from == &to) return;
    routes_.emplace_back(&os::system().network.route(from.machine(), to.machine()), delay);
    routes_.back().first->delay += delay;
  }

 private:
  std::vector<std::pair<os::Network::Route*, Time>> routes_;
};

}  // namespace coney::sim::cluster
