#pragma once
// A node's wall clock has an error for as long as a WrongClock lives.

#include "tests/sim/cluster/world.h"

namespace coney::sim::cluster {

class WrongClock {
 public:
  WrongClock(World& world, Node& node, Time error) : node_(node), error_(error) {
    world.has_moved_clocks = true;
    step(error_);
  }
  WrongClock(const WrongClock&) = delete;
  WrongClock& operator=(const WrongClock&) = delete;
  ~WrongClock() { step(-error_); }

 private:
  void step(Time by) {
    note("sets the clock of {} by {} s", node_.name(), seconds(by));
    node_.machine().step_wall_clock(by);
  }

  Node& node_;
  const Time error_;
};

}  // namespace coney::sim::cluster
