#pragma once
// Deduplication as RabbitMQ's plugin does it: a message is a duplicate only while another one with
// the same value is in the queue. Each queued value takes about 100 bytes. Pure.

#include <cstddef>
#include <functional>
#include <map>
#include <string>
#include <utility>

#include "broker/queue/core/duplicate_filter.h"

namespace coney {

class QueuedTwins final : public DuplicateFilter {
 public:
  // The queue is asked, because a message can leave it in many ways, also while it is on disk.
  using IsQueued = std::function<bool(QueuePosition)>;

  QueuedTwins(std::string header, IsQueued is_queued)
      : header_(std::move(header)), is_queued_(std::move(is_queued)) {}

  bool is_duplicate(const Message& message, QueuePosition position, std::uint64_t now) override;
  std::size_t size() const { return positions_.size(); }

 private:
  static constexpr std::size_t kFirstSweep = 256;

  const std::string header_;
  const IsQueued is_queued_;
  std::map<Digest, QueuePosition> positions_;
  std::size_t sweeps_at_ = kFirstSweep;  // At this size the values that have left are dropped.
};

}  // namespace coney
