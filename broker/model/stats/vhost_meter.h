#pragma once
// What a vhost stores and publishes in the whole cluster, and its limits on both. Each node counts
// its own part, and hears of the other parts a moment later; see vhost_meters.h. Any thread.

#include <atomic>
#include <chrono>
#include <cstdint>
#include <memory>
#include <string_view>
#include <utility>

namespace coney {

// A negative number is no limit.
struct VhostQuota {
  static constexpr std::string_view kStoredBytes = "max-stored-bytes",
                                    kPublishRate = "max-publish-rate";

  std::int64_t stored_bytes = -1;
  std::int64_t publish_rate = -1;  // Messages per second.
  bool operator==(const VhostQuota&) const = default;
};

class VhostMeter {
 public:
  using Time = std::chrono::steady_clock::time_point;

  VhostQuota quota() const { return {max_bytes_, max_rate_}; }
  void set_quota(const VhostQuota& quota) {
    max_bytes_ = quota.stored_bytes;
    if (max_rate_.exchange(quota.publish_rate) != quota.publish_rate) paid_until_ = Time();
  }

  void add_stored(std::int64_t bytes) { stored_here_ += bytes; }
  std::int64_t stored() const { return stored_here_ + stored_elsewhere_; }
  bool is_full() const { return max_bytes_ >= 0 && stored() >= max_bytes_; }

  // Counts messages, and returns when their publisher may go on. Publishers thus take turns.
  Time publish(std::uint64_t messages, Time now) {
    untold_ += messages;
    return charge(messages, now);
  }
  // Counts messages that were published before their connection knew of a limit, if there is one.
  void count(std::uint64_t messages) {
    untold_free_ += messages;
    recent_ += messages;
  }
  // No publisher waits longer for its turn. Beyond that, all are blocked until the debt is paid.
  static constexpr std::chrono::seconds kLongestTurn{2};
  bool is_over_rate(Time now) const { return paid_until_.load() > now + kLongestTurn; }
  // Why publishers are blocked, or empty. The rate counts as of VhostMeters::tick(), so that all
  // connections see the end of a block before one of them causes the next.
  std::string_view exceeded_limit() const {
    return is_full() ? VhostQuota::kStoredBytes : was_over_rate_ ? VhostQuota::kPublishRate : "";
  }
  double rate() const { return rate_; }  // In the last few seconds.

 private:
  friend class VhostMeters;

  Time charge(std::uint64_t messages, Time now);

  std::atomic<std::int64_t> max_bytes_{-1}, max_rate_{-1};
  std::atomic<std::int64_t> stored_here_{0}, stored_elsewhere_{0};
  std::atomic<std::uint64_t> untold_{0}, untold_free_{0}, recent_{0};
  std::atomic<Time> paid_until_{};
  std::atomic<double> rate_{0};
  std::atomic<bool> was_over_rate_{false};
};

// The bytes of one queue. The meter may be null.
class StoredShare {
 public:
  explicit StoredShare(std::shared_ptr<VhostMeter> meter) : meter_(std::move(meter)) {}
  StoredShare(const StoredShare&) = delete;
  StoredShare& operator=(const StoredShare&) = delete;
  ~StoredShare() { set(0); }

  void set(std::uint64_t bytes) {
    if (meter_ && bytes != bytes_)
      meter_->add_stored(static_cast<std::int64_t>(bytes - std::exchange(bytes_, bytes)));
  }

 private:
  const std::shared_ptr<VhostMeter> meter_;
  std::uint64_t bytes_ = 0;
};

}  // namespace coney
