#pragma once
// A map that all nodes share and that outlives them. Its changes are the messages of an internal
// quorum queue, so it is stored, replicated, repaired and backed up like any such queue. Each node
// browses the new messages into its own KeyedIndex, and removes those that have been superseded for
// a while. A node that finds a gap has missed something, and reads the whole queue again.
//
// The log works in rounds, one at a time: it publishes all waiting changes, and then reads up to
// the queue's end. So concurrent callers share the commits. Used on one shard, in a shared_ptr.

#include <atomic>
#include <cstdint>
#include <functional>
#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include "broker/base/fifo.h"
#include "broker/protocols/mqtt/state/keyed_index.h"
#include "broker/protocols/mqtt/state/leaders_clock.h"
#include "broker/protocols/mqtt/state/write_order.h"
#include "broker/queue/interfaces/browsing.h"
#include "broker/queue/interfaces/queue_pulse.h"
#include "broker/shard/shard.h"

namespace coney {

struct LogReading {
  // A missing queue is declared first, because this node's definitions may be behind.
  bool creates = false;
  // In a cluster, a mark is stored first if the queue exists. Then each change either is read, or
  // follows the mark, and its writer finds that KeyedLog::marks() has grown.
  bool leaves_mark = false;
  std::size_t bytes = 0;  // What the reader holds while it waits.
};

class KeyedLog : public std::enable_shared_from_this<KeyedLog> {
 public:
  // The milliseconds for which garbage stays in the log at least, so that the other nodes read it.
  static constexpr std::uint64_t kKeptFor = 10'000;

  // The key's value has changed; either entry may be null. The function must not call the log.
  using Observer = std::function<void(std::string_view key, const KeyedIndex::Entry* before,
                                      const KeyedIndex::Entry* now)>;

  // A reading of the whole log tells the observer of no new tombstone, and then calls `on_reload`.
  KeyedLog(Shard& shard, std::string vhost, std::string_view queue, KeyedIndex empty,
           Observer observer = {}, std::function<void()> on_reload = {});

  const KeyedIndex& index() const { return index_; }
  void uncache(std::size_t most) { index_.uncache(most); }
  // The vhost was deleted, even if its name is in use again. The log then stores nothing more.
  bool has_lost_vhost() const;
  // Grows with each mark that this node reads, and whenever it may have missed one.
  std::uint64_t marks() const { return marks_; }
  // Entries with a lower epoch were there when this node last read the whole log, so they may come
  // from a backup or from another history.
  std::uint64_t first_live_epoch() const { return first_live_epoch_; }
  // The uptime of that reading.
  std::uint64_t loaded_at() const { return loaded_at_; }
  // The milliseconds by which the clock of the log's leader is ahead, or 0 if the clocks agree.
  std::int64_t clock_difference() const;
  const LeadersClock& clock() const { return clock_; }
  // So many bytes wait to be stored that nobody should begin further work that writes.
  bool is_full() const;
  // For any thread: the log is full, or needs a disk that has an alarm.
  std::shared_ptr<const std::atomic<bool>> fullness() const { return is_full_; }

  // Calls `then(true)` when the index has all changes that were stored before this call, on any
  // node. It may answer at once, and does so with false if the waiting readers hold too many bytes.
  void catch_up(std::function<void(bool)> then, LogReading reading = {});
  // Tries until the change is stored, and calls `then` when the index has seen it. Changes are
  // stored in order. The index tells whether the change has won.
  void write(const KeyedRecord& record, std::function<void()> then);
  // The same for a change without a version, which is to replace all that was stored before this
  // call. `then` gets false if the change was held up, as by a partition, and a change that may be
  // newer has won.
  using Arrival = std::optional<Shard::Clock::time_point>;  // At this machine; unset is now.
  void write_newest(const KeyedRecord& record, std::function<void(bool)> then,
                    Arrival came_at = {});
  // Removes the present value of a topic, and none that replaces it.
  void remove_as_known(std::string_view topic);
  // As write(), for a change that need not outlive this process. Outside a cluster, it stays off
  // the disk unless the disk has a value that it must hide.
  void write_transient(const KeyedRecord& record, std::function<void()> then);
  // Gets the message of an entry that is not cached. It is null if the message is gone.
  void fetch(QueuePosition position, std::function<void(MessageRef)> then);
  // Returns the message if it has come with a recent fetch(), and otherwise null.
  MessageRef find_fetched(QueuePosition position) const;

  // While this is set, up to 16 MiB of garbage stay, so that tombstones hide late writes.
  void keep_garbage(bool keeps) { keeps_garbage_ = keeps; }
  // Is called about once a second.
  void tick();

 private:
  struct Write {
    MessageRef message;
    std::function<void(bool)> then;
    bool needs_stamp = false;  // It waits until a round has read the log.
    WriteOrder::Write order{};
    std::uint64_t bytes = 0;  // Its share of write_bytes_.
  };
  struct Reader {
    std::function<void(bool)> then;
    LogReading reading;
  };
  struct Round {
    std::vector<Reader> readers;
    std::size_t writes = 0;   // The first of writes_.
    std::size_t waiting = 0;  // The writes behind those when the round began.
    bool marks_clock = false, marks_for_readers = false;  // These marks follow the writes.
    bool has_asked_for_pulse = false;
    bool has_failed_mark = false;
    bool creates = false;
    QueuePosition end_before = 0;
    std::uint64_t began_at = 0, browsed_at = 0;
    std::optional<std::uint64_t> clock_source{};  // When the round began.
    QueueId queue{};
    std::unique_ptr<KeyedIndex> rebuilt{};

    std::size_t messages() const {
      return writes + (marks_clock ? 1 : 0) + (marks_for_readers ? 1 : 0);
    }
  };

  const CatalogQueue* find_queue() const;
  bool is_current() const;
  // Returns a function for any thread, which runs `step` here unless the round is over by then.
  template <typename Answer>
  std::function<void(Answer)> in_this_round(void (KeyedLog::*step)(const Answer&));

  void add(Write write);
  void set_write_bytes(std::uint64_t bytes);
  void answer(const std::vector<Reader>& readers, bool has_read, bool has_marked);
  void begin_round();
  void use_queue();
  void ask_for_pulse();
  void on_pulse(const std::shared_ptr<const QueuePulse>& pulse);
  bool has_news() const;
  bool may_stamp() const;
  void stamp_writes(Round& round);
  void take_stamps_back(Round& round);
  void on_declared(const TopologyAnswer& answer);
  void on_published(const PublishAnswer& answer);
  void count();
  void on_counted(const QueueAnswer& answer);
  void read();
  void browse(std::optional<MessagePlace> from);
  void on_slice(const BrowseSlice& slice);
  bool apply(const BrowsedMessage& browsed);
  void replace_index(KeyedIndex rebuilt);
  void end_round(bool has_read);
  void collect_garbage();

  Shard& shard_;
  const std::string vhost_;
  const std::string_view queue_name_;
  const Observer observer_;
  const std::function<void()> on_reload_;
  const std::shared_ptr<const ExchangeRecord> vhost_identity_;

  KeyedIndex index_;
  StoredQueueId indexed_queue_{};
  std::uint64_t rebuilds_ = 0, marks_ = 0;
  bool is_loaded_ = false;
  std::shared_ptr<const QueuePulse> pulse_;
  std::uint64_t read_changes_ = 0, read_history_ = 0;  // Of the pulse.
  bool has_failed_round_ = false;
  std::uint64_t first_live_epoch_ = 0, loaded_at_ = 0;
  LeadersClock clock_{shard_.wall_time() - shard_.uptime()};
  std::optional<std::uint64_t> leaders_wall_clock_;  // Its time minus this shard's uptime.
  WriteOrder order_{index_, clock_};
  std::optional<std::uint64_t> marked_source_;  // The clock for which this node has stored a mark.
  std::uint64_t stamped_epoch_ = 0;             // Of the stamps that the waiting writes have.

  // The last chunks that fetch() has read, until a tick.
  std::vector<std::vector<BrowsedMessage>> fetched_;
  Fifo<Write> writes_;
  std::vector<Reader> readers_;
  std::uint64_t write_bytes_ = 0, reader_bytes_ = 0;  // Of all that wait, in a round or for one.
  const std::shared_ptr<std::atomic<bool>> is_full_ = std::make_shared<std::atomic<bool>>(false);
  std::size_t writes_before_readers_ = 0;  // Those that no round has taken yet.
  bool readers_create_ = false;
  bool has_failed_write_ = false;  // Writes wait for the next tick.
  bool is_collecting_ = false;
  bool keeps_garbage_ = false;
  std::shared_ptr<Round> round_;
};

}  // namespace coney
