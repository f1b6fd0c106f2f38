#include <gtest/gtest.h>

#include "mgmt-ui/features/backup/schedule.h"
#include "mgmt-ui/features/findings/of_backups.h"

namespace coney::management::backup {
namespace {

constexpr std::int64_t kHour = 3'600'000, kMidnight = kHour * 24 * 20'000;

TEST(BackupSchedule, IsDueAtOnceThenAtItsTimeAndSoonerAfterAFailure) {
  const Schedule daily{.directory = "/b", .interval = 86'400, .offset = 7200};
  const std::int64_t now = kMidnight + 5 * kHour;
  EXPECT_EQ(daily.next_start({}, now), now);
  EXPECT_EQ(daily.next_start(backup::Run{.started = now, .schedule_since = 1}, now), now);
  EXPECT_EQ(daily.next_start(backup::Run{.started = kMidnight + kHour}, now), now);
  EXPECT_EQ(daily.next_start(backup::Run{.started = now}, now), kMidnight + 26 * kHour);
  EXPECT_EQ(daily.next_start(backup::Run{.started = now, .finished = now, .error = "full"}, now),
            now + kHour);
}

TEST(BackupSchedule, RefusesBadValues) {
  for (const std::string field :
       {R"("directory":"b")", R"("keep":0)", R"("keep":"7")", R"("interval":1.5)",
        R"("interval":1e99)", R"("max_age":60)", R"("kep":3)"}) {
    Faults faults;
    read_schedule(boost::json::parse(R"({"directory":"/b",)" + field + "}"), faults);
    EXPECT_EQ(faults.all().size(), 1U) << field;
  }
}

TEST(BackupStatus, IsReadAsItWasWritten) {
  const auto row = status_row({.schedule = Schedule{"/b", 3600, 60, 7200, 3, kMidnight},
                               .schedule_error = "bad",
                               .next = kMidnight,
                               .may_run = true,
                               .running = backup::Run{.node = "a"},
                               .last_scheduled = backup::Run{.error = "full"},
                               .last_complete = backup::Run{.started = kHour},
                               .runs = {backup::Run{.gaps = {"orders"}}}});
  EXPECT_EQ(status_row(read_status(row)), row);
}

TEST(BackupFindings, AFailedCommandCountsUntilABackupOfItsScopeSucceeds) {
  const auto count = [](const backup::Run& latest, double now = 0) {
    const auto failed = run_row({.node = "a", .is_of_cluster = false, .error = "full"});
    const boost::json::value status =
        boost::json::object{{"runs", boost::json::array{run_row(latest), failed}}};
    findings::Findings found;
    findings::check_backups(read_status(status), now, found);
    return found.size();
  };
  EXPECT_EQ(count({.node = "b", .is_of_cluster = false}), 1U);
  EXPECT_EQ(count({.node = "b", .is_of_cluster = false}, 49 * kHour), 0U);
  EXPECT_EQ(count({.node = "a", .is_of_cluster = false}), 0U);
  EXPECT_EQ(count({.node = "b"}), 0U);
}

}  // namespace
}  // namespace coney::management::backup
