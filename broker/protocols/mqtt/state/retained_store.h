#pragma once
// The retained messages of one vhost. The key in its log is the topic, and the value is the message
// as StoredMessage encodes it. Used on the shard of the MqttService, in a shared_ptr.
//
// A subscription gets a concurrent message either live or from here. The subscriber binds and then
// searches, and the publisher stores and then routes. So if the search misses the message, the
// binding is older than the routing. In a cluster, the publisher's node also has to know that
// binding, although its catalog may lag. Therefore the search leaves a mark in the log, and a node
// that reads a mark brings its catalog up to date before it routes the messages behind it. A search
// that finds no log needs no mark, because the log's queue is then declared after the binding.

#include <atomic>
#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "broker/protocols/mqtt/state/keyed_log.h"
#include "broker/protocols/mqtt/state/retained_reader.h"
#include "broker/queue/interfaces/shard_cache.h"

namespace coney {

class RetainedStore : public std::enable_shared_from_this<RetainedStore>, public CacheUser {
 public:
  RetainedStore(Shard& shard, const std::string& vhost);

  // A null message or one with an empty body deletes the topic's message. So does a message beyond
  // the vhost's limits, with a warning. `then` is called when the change is stored and the message
  // may be routed, which may take for ever. These calls are in order, and are as in
  // KeyedLog::write_newest().
  using Stored = std::function<void(bool)>;
  void put(const std::string& topic, const MessageRef& message, Stored then,
           KeyedLog::Arrival came_at = {});
  // The same for a caller that routes on this shard. Its mail leaves before a later put() is
  // answered, so the client's next message cannot overtake the will.
  void put_will(const std::string& topic, const MessageRef& message, Stored then,
                KeyedLog::Arrival came_at = {});
  // Calls `then` behind those of all put() so far, or once the store has been stuck for five
  // seconds.
  void after_puts(std::function<void()> then);
  // While the store is full, callers hold their messages back. See KeyedLog.
  bool is_full() const { return log_->is_full(); }
  std::shared_ptr<const std::atomic<bool>> fullness() const { return log_->fullness(); }

  RetainedReader& reader() {
    warm();
    return reader_;
  }
  // See KeyedLog::keep_garbage().
  void tick(bool expects_late_writes);
  std::uint64_t count() const { return log_->index().count(); }

 private:
  struct Put {
    Stored then;
    std::uint64_t since = 0;               // An uptime.
    std::optional<std::uint64_t> marks{};  // KeyedLog::marks() when the change was stored.
    bool has_won = true;
  };
  struct Follower {
    std::function<void()> then;
    std::uint64_t puts = 0;  // It waits until so many have been answered.
  };

  void write(const std::string& topic, const MessageRef& message, Stored then,
             KeyedLog::Arrival came_at);
  void answer_puts();
  void answer_followers();
  void update_catalog();
  bool has_room(const std::string& topic, std::uint64_t size) const;
  void make_room();
  std::uint64_t weigh() override { return weighed_ = log_->index().cached_bytes(); }
  void evict(Eviction how) override;

  Shard& shard_;
  const std::string vhost_;
  const std::shared_ptr<KeyedLog> log_;
  RetainedReader reader_{shard_, *log_};
  std::optional<std::string> sweeps_from_;  // See make_room().
  Fifo<Put> puts_;
  Fifo<Follower> followers_;
  std::uint64_t weighed_ = 0;
  std::uint64_t answered_puts_ = 0;
  std::uint64_t heeded_marks_ = 0;  // The catalog has the bindings that precede so many marks.
  bool updates_catalog_ = false;
  // New topics whose writes are under way count against the limits, too.
  std::map<std::string, std::uint64_t> coming_;
  std::uint64_t coming_bytes_ = 0;
  std::uint64_t refused_ = 0;  // Since the last warning.
  std::string last_refused_;
  std::uint64_t next_warning_ = 0;
};

}  // namespace coney
