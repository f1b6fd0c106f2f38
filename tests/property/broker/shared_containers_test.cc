// Random edits of many versions of each container, beside the standard library's containers.

#include <gtest/gtest.h>

#include <map>
#include <random>
#include <thread>

#include "broker/base/shared/shared_map.h"
#include "broker/base/shared/shared_sorted_map.h"
#include "broker/base/shared/shared_vector.h"
#include "tests/support/seed.h"

namespace coney {
namespace {

struct CollidingHash {
  std::size_t operator()(unsigned key) const { return key / 3; }
};

struct ContainerVersion {
  SharedMap<unsigned, std::string, CollidingHash> map;
  std::map<unsigned, std::string> map_model;
  SharedSortedMap<unsigned, std::string> sorted;
  SharedVector<unsigned> vector;
  std::vector<unsigned> vector_model;

  void edit(std::mt19937_64& random, bool grows) {
    const auto key = static_cast<unsigned>(random() % 600);
    ASSERT_EQ(map.contains(key), map_model.contains(key));
    if (grows || vector.empty()) {
      map.edit(key) = map_model[key] = std::to_string(random());
      sorted.put(key, map_model[key]);
      vector.push_back(key);
      vector_model.push_back(key);
      const std::size_t at = random() % vector.size();
      vector.edit(at) = ++vector_model[at];
    } else {
      ASSERT_EQ(map.erase(key), map_model.erase(key) == 1);
      ASSERT_EQ(vector.back(), vector_model.back());
      sorted.erase(key);
      vector.pop_back();
      vector_model.pop_back();
    }
  }
  void check() const {
    EXPECT_EQ(map.size(), map_model.size());
    EXPECT_EQ((std::map<unsigned, std::string>(map.begin(), map.end())), map_model);
    std::vector<std::pair<unsigned, std::string>> entries;
    for (const auto& entry : sorted) entries.push_back(entry);
    EXPECT_EQ(entries, decltype(entries)(map_model.begin(), map_model.end()));
    std::vector<unsigned> values;
    vector.for_each([&values](unsigned value) { values.push_back(value); });
    EXPECT_EQ(values, vector_model);
  }
};

TEST(SharedContainers, AnEditChangesNoOtherVersion) {
  std::mt19937_64 random(test::seed_of_this_run());
  ContainerVersion current;
  std::vector<ContainerVersion> kept(4);
  for (int step = 0; step != 24'000 && !HasFailure(); ++step) {
    current.edit(random, (step < 10'000) == (random() % 10 != 0));
    if (random() % 100 == 0) std::exchange(kept[random() % kept.size()], current).check();
  }
  current.check();
}

TEST(SharedContainers, ThreadsReadAndDropTheirVersionsWhileAnotherIsEdited) {
  std::mt19937_64 random(test::seed_of_this_run());
  ContainerVersion current;
  for (int round = 0; round != 50; ++round) {
    const std::jthread reader([current] { current.check(); });
    for (int step = 0; step != 200; ++step) current.edit(random, random() % 3 != 0);
  }
}

}  // namespace
}  // namespace coney
