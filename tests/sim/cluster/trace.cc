#include "tests/sim/cluster/trace.h"

#include <cstdio>

namespace coney::sim::cluster {

void print_line(std::string_view text) {
  const os::Thread& thread = *os::scheduler().running();
  const std::string& machine = thread.process.machine().name();
  const std::string who = machine == "clients" ? thread.name : machine + " " + thread.name;
  fmt::print("{:11.6f}  {:22} {}\n", seconds(now()), who, text);
  std::fflush(stdout);
}

}  // namespace coney::sim::cluster
