#pragma once
// A trial in a process of its own, so that a failed assertion or a crash is an outcome, too.

#include <sys/types.h>

#include "tests/sim/cluster/trial.h"

namespace coney::sim::cluster {

class Child {
 public:
  // `heap_shift` moves the addresses that the trial's objects get.
  Child(const Plan& plan, Verbosity detail, std::size_t heap_shift = 0);

  // It becomes readable when the process has something to report, or has ended.
  int descriptor() const { return output_; }
  // Waits for the process. Call it once.
  Outcome finish();

 private:
  pid_t process_ = -1;
  int output_ = -1;
};

}  // namespace coney::sim::cluster
