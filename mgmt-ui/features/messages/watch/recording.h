#pragma once
// The events that one node has seen for one watch. The shards add them and the management reads
// them, so any thread may call it. Only a matching message takes its mutex.

#include <atomic>
#include <boost/json/array.hpp>
#include <chrono>
#include <mutex>
#include <string>
#include <vector>

namespace coney::management::watch {

class Recording {
 public:
  using Clock = std::chrono::steady_clock;
  // If the nodes of a cluster differ, the first of their states in this order is that of the watch.
  enum class State : std::uint8_t { kRunning, kFull, kStopped, kFinished };
  static constexpr std::array<std::string_view, 4> kStateNames{"running", "full", "stopped",
                                                               "finished"};
  static constexpr std::size_t kMostBytes = std::size_t{2} << 20;
  static constexpr std::size_t kPageBytes = std::size_t{128} << 10;  // One event may be added.

  explicit Recording(Clock::time_point ends_at) : ends_at_(ends_at) {}

  Clock::time_point ends_at() const { return ends_at_; }
  State state(Clock::time_point now) const;
  bool runs(Clock::time_point now) const { return state(now) == State::kRunning; }
  // Only the first end counts.
  void end(State how, Clock::time_point now);

  // Ends the recording as kFull if the event does not fit.
  void add(const boost::json::object& event, Clock::time_point now);
  std::size_t size() const;
  // A page of the events, beginning with the one of this index.
  boost::json::array read(std::size_t from) const;

  // A shard had no time to look at so many steps.
  void skip(std::size_t steps) { skipped_.fetch_add(steps, std::memory_order_relaxed); }
  std::uint64_t skipped() const { return skipped_; }
  // A step's message was only on disk.
  void miss() { missed_.fetch_add(1, std::memory_order_relaxed); }
  std::uint64_t missed() const { return missed_; }

 private:
  const Clock::time_point ends_at_;
  std::atomic<State> state_ = State::kRunning;
  std::atomic<std::uint64_t> skipped_ = 0, missed_ = 0;

  mutable std::mutex mutex_;
  std::vector<std::string> events_;
  std::size_t bytes_ = 0;
};

}  // namespace coney::management::watch
