#include <gtest/gtest.h>

#include "tests/fuzz/link_entry.h"
#include "tests/unit/persistence/fuzz_seeds.h"

namespace coney {
namespace {

TEST(LinkMessages, FuzzSeeds) {
  run_seeds("link", fuzz::link);
}

}  // namespace
}  // namespace coney
