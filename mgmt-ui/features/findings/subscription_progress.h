#pragma once
// Follows one subscription of the stream protocol from report to report, and derives its pace and
// its losses. The reports of a subscription and of its stream may be a second or two apart. Pure;
// times are milliseconds of a steady clock.

#include <cstdint>

namespace coney::management::findings {

struct Progress {
  // A subscription is not judged before it has been watched for this long.
  static constexpr double kSettling = 10'000;

  std::uint64_t start = 0, next = 0;  // It has been sent the offsets in [start, next).
  bool keeps_up = false;              // It has all that the stream held one report earlier.
  bool is_placed = false;             // If not, `next` may still be a placeholder.
  double watched_for = 0, idle_for = 0;
  // Messages a second within the last `period` milliseconds, which are at most a minute.
  double read_rate = 0, publish_rate = 0, period = 0;
  std::uint64_t lost = 0;  // The messages that retention has deleted before they were sent.
  double lost_ago = 0;     // The time since `lost` last grew.
};

// The losses mean nothing for a subscription with a filter, which skips messages by design.
class SubscriptionProgress {
 public:
  struct Report {
    std::uint64_t at = 0;
    std::uint64_t next = 0, consumed = 0;  // Of the subscription.
    std::uint64_t first = 0, end = 0;      // Of its stream.
    // The most messages from `next` on that its connection may hold, and will send anyway.
    std::uint64_t read_ahead = 0;
  };

  explicit SubscriptionProgress(const Report& report);

  // REQUIRES: the report is not older than the last one.
  void note(const Report& report);
  Progress progress() const;

 private:
  void note_losses(const Report& report);

  std::uint64_t began_at_, moved_at_, lost_at_ = 0;
  std::uint64_t start_;
  Report older_, newer_;  // Rates are measured from older_, which newer_ replaces in time.
  Report last_;
  std::uint64_t earlier_end_;
  bool is_placed_;
  bool stands_behind_first_ = false;
  std::uint64_t skipped_ = 0, overtaken_ = 0;
};

}  // namespace coney::management::findings
