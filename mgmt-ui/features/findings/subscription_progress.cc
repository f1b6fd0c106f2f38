#include "mgmt-ui/features/findings/subscription_progress.h"

#include <algorithm>
#include <cassert>

namespace coney::management::findings {
namespace {

constexpr std::uint64_t kHalfPeriod = 30'000;

std::uint64_t rise_from(std::uint64_t before, std::uint64_t after) {
  return after - std::min(before, after);
}

}  // namespace

// What was sent before the first report counts as read within the first period, because a client
// may take its first credit's worth at once and then work on it for a while.
SubscriptionProgress::SubscriptionProgress(const Report& report)
    : began_at_(report.at),
      moved_at_(report.at),
      start_(rise_from(report.consumed, report.next)),
      older_{.at = report.at, .end = report.end},
      newer_(report),
      last_(report),
      earlier_end_(report.end),
      is_placed_(report.consumed != 0 || report.next >= report.first) {}

void SubscriptionProgress::note(const Report& report) {
  assert(report.at >= last_.at);
  if (last_.consumed == 0) start_ = rise_from(report.consumed, report.next);
  if (report.consumed != last_.consumed) moved_at_ = report.at;
  is_placed_ = is_placed_ || report.consumed != 0 || report.next >= report.first;
  // One that begins at the oldest message may miss the segment that is being deleted.
  if (is_placed_ && static_cast<double>(report.at - began_at_) >= Progress::kSettling)
    note_losses(report);
  if (report.at - newer_.at >= kHalfPeriod) {
    older_ = newer_;
    newer_ = report;
  }
  earlier_end_ = last_.end;
  last_ = report;
}

// A subscription that moves may only seem overtaken, because its report is older than the stream's.
// Its losses show as offsets that it has passed without messages.
void SubscriptionProgress::note_losses(const Report& report) {
  const std::uint64_t before = skipped_ + overtaken_;
  const std::uint64_t deleted = rise_from(last_.next, report.first);
  if (report.next == last_.next) {
    stands_behind_first_ = deleted != 0 && last_.next < earlier_end_;
    overtaken_ = stands_behind_first_ && deleted > report.read_ahead ? deleted : 0;
  } else {
    const std::uint64_t passed =
        rise_from(rise_from(last_.consumed, report.consumed), rise_from(last_.next, report.next));
    if (last_.consumed != 0 || stands_behind_first_) skipped_ += std::min(passed, deleted);
    stands_behind_first_ = false;
    overtaken_ = 0;
  }
  if (skipped_ + overtaken_ > before) lost_at_ = report.at;
}

Progress SubscriptionProgress::progress() const {
  const auto since = [this](std::uint64_t time) { return static_cast<double>(last_.at - time); };
  const double period = since(older_.at);
  const auto per_second = [period](std::uint64_t before, std::uint64_t after) {
    return period == 0 ? 0 : static_cast<double>(rise_from(before, after)) * 1000 / period;
  };
  return {.start = start_,
          .next = last_.next,
          .keeps_up = last_.next >= earlier_end_,
          .is_placed = is_placed_,
          .watched_for = since(began_at_),
          .idle_for = since(moved_at_),
          .read_rate = per_second(older_.consumed, last_.consumed),
          .publish_rate = per_second(older_.end, last_.end),
          .period = period,
          .lost = skipped_ + overtaken_,
          .lost_ago = since(lost_at_)};
}

}  // namespace coney::management::findings
