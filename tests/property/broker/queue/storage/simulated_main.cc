// Runs the tests of this folder on a simulated thread, so that CONEY_SEED repeats them exactly.

#include <gtest/gtest.h>
#include <unistd.h>

#include <cstdio>

#include "broker/base/log/log_redirect.h"
#include "tests/sim/libc/random.h"
#include "tests/sim/system/system.h"
#include "tests/support/seed.h"

int main(int count, char** arguments) {
  namespace os = coney::sim::os;
  testing::InitGoogleTest(&count, arguments);
  os::prepare_openssl();
  coney::log::redirect(coney::log::Level::kError, [](coney::log::Level, std::string_view) {});
  os::SystemOptions options;
  options.network.longest_latency = std::chrono::microseconds(20);
  os::System& system = os::System::create(coney::test::seed_of_this_run(), options);
  int result = 1;
  system.add_machine("test").spawn([&result]() -> int {
    result = RUN_ALL_TESTS();
    os::scheduler().stop("");
  });
  system.scheduler.run();
  std::puts(system.scheduler.failure().c_str());
  std::fflush(stdout);
  ::_exit(result);  // The simulated system is never destroyed.
}
