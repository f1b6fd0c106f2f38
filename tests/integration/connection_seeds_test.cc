// Every seed of the fuzzers of whole connections, and every input that once broke something.

#include <gmock/gmock.h>

#include <filesystem>
#include <fstream>
#include <iterator>

#include "tests/fuzz/harness/harness.h"
#include "tests/support/source_path.h"

namespace coney::test {
namespace {

// Runs a seed in parts, and also byte by byte. Returns the depth of the seed as it is.
fuzz::Depth run_connection_seed(fuzz::Harness& harness, const fuzz::Dialect& dialect,
                                std::string input) {
  constexpr std::size_t kParts = 12, kMostSingleBytes = 1000;
  const fuzz::Depth depth = harness.run(dialect, input);
  for (std::size_t n = 1; n != kParts; ++n)
    harness.run(dialect, input.substr(0, input.size() * n / kParts));
  input.at(1) = 1;
  harness.run(dialect, input, kMostSingleBytes);
  return depth;
}

// Most seeds have to get past the login, and each feat up to `deepest` has to be achieved.
void expect_deep_seeds(const fuzz::Dialect& dialect, std::uint64_t least_seeds,
                       fuzz::Feat deepest = fuzz::Feat::kAcknowledged) {
  fuzz::Harness harness;
  fuzz::Depth depth;
  const std::filesystem::path seeds = source_path("tests/fuzz/seeds");
  for (const auto& file : std::filesystem::directory_iterator(seeds / dialect.name)) {
    std::ifstream stream(file.path(), std::ios::binary);
    depth += run_connection_seed(harness, dialect, {std::istreambuf_iterator<char>(stream), {}});
  }
  SCOPED_TRACE(depth.summary());
  EXPECT_GE(depth.runs, least_seeds);
  EXPECT_GE(depth[fuzz::Feat::kLoggedIn], depth.runs * 3 / 4);
  for (std::size_t feat = 0; feat <= static_cast<std::size_t>(deepest); ++feat)
    EXPECT_GE(depth.feats.at(feat), 2U) << "feat " << feat;
}

TEST(FuzzSeeds, Connection) {
  expect_deep_seeds(fuzz::kAmqp091Dialect, 60);
}

TEST(FuzzSeeds, Amqp10Connection) {
  expect_deep_seeds(fuzz::kAmqp10Dialect, 10);
}

TEST(FuzzSeeds, MqttConnection) {
  expect_deep_seeds(fuzz::kMqttDialect, 20);
}

TEST(FuzzSeeds, StompConnection) {
  expect_deep_seeds(fuzz::kStompDialect, 10);
}

// The stream protocol has no acknowledgements.
TEST(FuzzSeeds, StreamConnection) {
  expect_deep_seeds(fuzz::kStreamDialect, 12, fuzz::Feat::kReceived);
}

TEST(FuzzSeeds, TheNeighbourAchievesNoFeat) {
  fuzz::Harness harness;
  const fuzz::Depth depth = harness.run(fuzz::kAmqp091Dialect, std::string_view("\0\0far", 5));
  EXPECT_EQ(depth.runs, 1U);
  EXPECT_THAT(depth.feats, testing::Each(0U));
}

}  // namespace
}  // namespace coney::test
