#include <gtest/gtest.h>

#include <fstream>
#include <map>
#include <sstream>

#include "persistence/history/audit_store.h"
#include "persistence/history/history_store.h"
#include "tests/support/source_path.h"
#include "tests/unit/persistence/temporary_directory.h"

// A broker of release 0.3.0 has written these files. Three queues got 20 messages before a restart
// and 20 after it, and 5 messages were consumed from two of them.

namespace coney::history {
namespace {

class ReleasedFiles : public testing::Test {
 protected:
  static constexpr Time kStart = 1'798'640'109;
  static constexpr Period kRun{kStart, kStart + 31};
  static constexpr SeriesId kQueue = 1819725919579137769, kNode = 6460247698483868211;
  static constexpr std::int64_t kMaxSize = 16 << 20;

  std::filesystem::path copy_of(const std::string& name) const {
    std::filesystem::copy(test::source_path("tests/unit/persistence/data/release_0.3.0/" + name),
                          directory_ / name);
    return directory_ / name;
  }

 private:
  TemporaryDirectory directory_;
};

TEST_F(ReleasedFiles, EveryFieldOfEveryAuditEntryIsRead) {
  AuditStore store(copy_of("audit.sqlite"), kMaxSize);
  const auto entries = store.find({});
  std::ostringstream found, expected;
  for (const AuditEntry& entry : entries.value()) {
    found << entry.origin << '|' << entry.sequence << '|' << entry.time << '|'
          << static_cast<int>(entry.category);
    with_texts(entry, [&found](const auto&... texts) { ((found << '|' << texts), ...); });
    found << '\n';
  }
  expected << std::ifstream(copy_of("audit.txt")).rdbuf();
  EXPECT_EQ(found.str(), expected.str());
  EXPECT_EQ(store.progress().value(),
            (AuditProgress{{3841149641606429996, 2}, {5448824375161847772, 23}}));
}

TEST_F(ReleasedFiles, TheHistoryOfAQueueIsWhatTheReleaseShowed) {
  HistoryStore store(copy_of("history.sqlite"), kMaxSize);
  const Points expected{{{kStart, kStart + 1}, {}},
                        {{kStart + 1, kStart + 6}, {20, 0, 0, 5, 4000}},
                        {{kStart + 6, kStart + 11}, {20, 0, 0, 10}},
                        {{kStart + 13, kStart + 16}, {20}},
                        {{kStart + 16, kStart + 21}, {35, 0, 0, 0, 4000, 1000, 1000}},
                        {{kStart + 21, kStart + 26}, {35}},
                        {{kStart + 26, kStart + 31}, {35}}};
  EXPECT_EQ(store.read(kQueue, kRun, 100).value(), expected);
}

TEST_F(ReleasedFiles, EverySeriesOfTheHistoryIsReadInEveryTier) {
  HistoryStore store(copy_of("history.sqlite"), kMaxSize);
  const std::map<SeriesId, std::uint64_t> ready{{kQueue, 35},
                                                {-7091395490756709225, 35},
                                                {670073174749175201, 40},
                                                {-726652846350799862, 110},
                                                {4924158618073385452, 110}};
  for (const Tier& tier : kTiers) {
    const auto last = [&](SeriesId series) {
      const Points points = store.read(series, {kStart, kStart + 10 * tier.step}, 12).value();
      EXPECT_EQ(points.size(), tier.step == kTiers.front().step ? 7U : 2U);
      return points.empty() ? Values{} : points.back().values;
    };
    for (const auto& [series, count] : ready) EXPECT_EQ(last(series)[kReady], count);
    EXPECT_EQ(last(kNode)[kMemoryUsed], 36'274'176U);
    EXPECT_EQ(last(kNode)[kDiskFree], 82'872'455'168U);
  }
}

}  // namespace
}  // namespace coney::history
