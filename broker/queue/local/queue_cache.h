#pragma once
// The messages of a queue under the node's budget. A queue whose next message has been evicted
// *rests*: it reads nothing until somebody needs that message. Used on the queue's shard.

#include <cstdint>
#include <memory>

#include "broker/model/stats/vhost_meter.h"
#include "broker/queue/interfaces/shard_cache.h"

namespace coney {

class MessageQueue;

class QueueCache final : public CacheUser {
 public:
  explicit QueueCache(MessageQueue& queue);

  // Follows each change of the queue.
  void changed() {
    warm();
    if (rest_) [[unlikely]]
      wake_if_needed();
  }
  bool rests() const { return rest_ != nullptr; }
  void wake();
  // When the next message of a resting queue may expire, by the two clocks of QueueHost.
  std::uint64_t due_at() const { return rest_ ? rest_->due_at : UINT64_MAX; }
  std::uint64_t due_at_uptime() const { return rest_ ? rest_->due_at_uptime : UINT64_MAX; }
  // In seconds since 1970. It is 0 if the next message has none, or has not been read.
  std::uint64_t head_timestamp();

 private:
  // What the queue knows of its next message.
  struct Rest {
    std::uint64_t ready = 0;  // With fewer ready messages, another one may be next.
    std::uint64_t due_at = UINT64_MAX, due_at_uptime = UINT64_MAX;
    std::uint64_t returned = 0, timestamp = 0;
  };

  std::uint64_t weigh() override;
  void evict(Eviction how) override;
  void note_envelopes(std::pair<std::uint64_t, std::uint64_t> appended, std::uint64_t count);
  std::uint64_t returned_count();
  bool needs_head();
  void note_head();
  void wake_if_needed();

  MessageQueue& queue_;
  std::unique_ptr<Rest> rest_;
  StoredShare stored_;
  std::uint64_t cached_ = 0, seen_envelopes_ = 0;
  float envelope_ = 0;  // The average bytes of a message beside its body.
};

}  // namespace coney
