#include "mgmt-ui/features/history/stored_history.h"

namespace coney::management {

StoredHistory::~StoredHistory() {
  thread_.stop();
  store_.flush();
}

void StoredHistory::add(ClusterSample sample, bool is_disk_tight) {
  constexpr unsigned kMostUnwritten = 3;
  if (unwritten_ == kMostUnwritten) return;
  ++unwritten_;
  thread_.run<void>(
      [this, is_disk_tight, sample = std::move(sample)] {
        store_.hold_size(is_disk_tight);
        return store_.add(sample.to_frame());
      },
      [this](const auto& /*result*/) { --unwritten_; });
}

void StoredHistory::read(history::SeriesId series, history::Period period, std::int64_t most,
                         const ThenStored<history::Points>& then) {
  thread_.run<history::Points>([=, this] { return store_.read(series, period, most); }, then);
}

StorageResult<Trend> StoredHistory::read_trend(const Subject& subject, history::Time now) {
  using history::kHour;
  constexpr std::int64_t kPoints = 70;
  const bool is_queue = subject.kind == SeriesKind::kQueue;
  const history::SeriesId series = series_id(subject.kind, subject.vhost, subject.name);
  const history::Time longer = is_queue ? history::kDay : 8 * kHour;
  const auto recent =
      store_.read(series, {now - kHour - (is_queue ? history::kMinute : 0), now}, kPoints);
  if (!recent) return recent.error();
  const auto earlier = store_.read(series, {now - longer, now}, kPoints);
  if (!earlier) return earlier.error();
  if (!is_queue) {
    const Trend fast = disk_trend(*recent, kHour);
    return fast.change != 0 ? fast : disk_trend(*earlier, longer);
  }
  const auto is_consumed = [](const history::Point& point) {
    return point.values[history::kConsumers] != 0 || point.values[history::kAckRate] != 0;
  };
  Trend trend = queue_trend(*recent, now);
  trend.had_consumers =
      std::ranges::any_of(*recent, is_consumed) || std::ranges::any_of(*earlier, is_consumed);
  return trend;
}

void StoredHistory::find_trends(std::vector<Subject> subjects, history::Time now,
                                const ThenStored<std::vector<Trend>>& then) {
  auto work = [this, now, subjects = std::move(subjects)]() -> StorageResult<std::vector<Trend>> {
    constexpr history::Time kKeptFor = 30;
    if (std::abs(now - trends_read_at_) >= kKeptFor) {
      trends_.clear();
      trends_read_at_ = now;
    }
    std::vector<Trend> found;
    for (const Subject& subject : subjects) {
      const auto trend = trends_.contains(subject) ? trends_[subject] : read_trend(subject, now);
      if (!trend) return trend.error();
      found.push_back(trends_[subject] = *trend);
    }
    return found;
  };
  thread_.run<std::vector<Trend>>(std::move(work), then);
}

}  // namespace coney::management
