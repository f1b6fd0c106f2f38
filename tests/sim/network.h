#pragma once
// Which node hears which, and what happens to datagrams on the way. Directions are cut one by one.

#include <array>

#include "tests/sim/dice.h"
#include "tests/sim/schedule.h"

namespace coney::sim {

inline constexpr int kNodes = 5;  // numbered from 1

struct NetworkHabits {
  Time delay = kMillisecond;  // at most
  Time late = kMillisecond;   // at most, at times; so later messages come before
  unsigned late_percent = 0;
  unsigned loss_percent = 0;
  unsigned repeat_percent = 0;
};

class Network {
 public:
  Network(Schedule& schedule, Dice& dice, const NetworkHabits& habits)
      : schedule_(schedule), dice_(dice), habits_(habits) {}

  void cut(int from, int to) { cut_[from][to] = true; }
  void heal() { cut_ = {}; }

  // Calls `arrive`, which can be copied, once, twice or never.
  template <typename Arrive>
  void send(int from, int to, Arrive arrive) {
    if (cut_[from][to] || dice_.percent(habits_.loss_percent)) return;
    if (dice_.percent(habits_.repeat_percent)) deliver(from, to, arrive);
    deliver(from, to, std::move(arrive));
  }

 private:
  template <typename Arrive>
  void deliver(int from, int to, Arrive arrive) {
    const Time most = dice_.percent(habits_.late_percent) ? habits_.late : habits_.delay;
    schedule_.after(1 + dice_.below(most), [this, from, to, arrive = std::move(arrive)]() mutable {
      if (!cut_[from][to]) arrive();
    });
  }

  Schedule& schedule_;
  Dice& dice_;
  const NetworkHabits& habits_;
  std::array<std::array<bool, kNodes + 1>, kNodes + 1> cut_{};
};

}  // namespace coney::sim
