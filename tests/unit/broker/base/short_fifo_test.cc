#include "broker/base/short_fifo.h"

#include <gtest/gtest.h>

#include <random>

#include "tests/support/seed.h"

namespace coney {
namespace {

TEST(ShortFifo, BehavesLikeAVector) {
  std::mt19937_64 random(test::seed_of_this_run());
  ShortFifo<int> fifo;
  std::vector<int> model;
  for (int step = 0; step != 10'000; ++step) {
    const auto at = static_cast<std::ptrdiff_t>(random() % (model.size() + 1));
    if (at == std::ssize(model) || random() % 5 < 2) {
      ASSERT_EQ(*fifo.insert(fifo.begin() + at, step), step);
      model.insert(model.begin() + at, step);
    } else {
      const auto next = fifo.erase(fifo.begin() + at);
      ASSERT_EQ(next - fifo.begin(), at);
      model.erase(model.begin() + at);
    }
    ASSERT_TRUE(std::ranges::equal(fifo, model));
    ASSERT_EQ(fifo.empty(), model.empty());
  }
}

}  // namespace
}  // namespace coney
