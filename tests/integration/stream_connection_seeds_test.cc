#include <gtest/gtest.h>

#include <filesystem>
#include <fstream>

#include "tests/fuzz/stream_connection_entry.h"
#include "tests/support/source_path.h"

namespace coney::test {
namespace {

TEST(FuzzSeeds, StreamConnection) {
  std::size_t seeds = 0;
  const std::filesystem::path folder = source_path("tests/fuzz/seeds/stream_connection");
  for (const auto& file : std::filesystem::directory_iterator(folder)) {
    std::ifstream stream(file.path(), std::ios::binary);
    const std::string input{std::istreambuf_iterator<char>(stream), {}};
    for (std::size_t n = 1; n <= 3; ++n)
      fuzz::stream_connection(input.substr(0, input.size() * n / 3));
    ++seeds;
  }
  EXPECT_GE(seeds, 12U);
}

}  // namespace
}  // namespace coney::test
