#pragma once
// Gives a node's writes to topics their versions, so that the order in which they reach the log
// does not matter. A version, or *stamp*, is an epoch and the write's time by the leader's clock. A
// write either yields to the value that its node has read, or gets a stamp that replaces it. Pure.
//
// Each node stores a mark before its first stamp by a leader's clock, and each such mark begins an
// epoch. So times decide between two writes that have not seen each other. A write that meets a new
// epoch before it is answered is stamped and stored again. Therefore a write with a higher epoch
// has seen each answered write of a lower one, and stamp() has compared the two.

#include <array>
#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <utility>

#include "broker/base/fifo.h"
#include "broker/protocols/mqtt/state/keyed_index.h"
#include "broker/protocols/mqtt/state/leaders_clock.h"

namespace coney {

// All times are uptimes of this node in milliseconds.
class WriteOrder {
 public:
  struct Write {
    std::uint64_t since = 0;
    bool is_late = false;                      // It has waited in a socket.
    LeadersClock::Reading began{};             // By the leader of that time, or of the last stamp.
    std::optional<QueuePosition> known_end{};  // Of the log at that time, if it had been read.
    std::uint64_t known_epoch = 0;
    std::optional<KeyVersion> stamp{};  // Is unset before stamp(), and if the write yields.
    bool has_stored_value = false;      // With an earlier stamp.
    bool is_overtaken = false;          // It has yielded, and does not count as replaced.
  };

  WriteOrder(const KeyedIndex& index, const LeadersClock& clock) : index_(index), clock_(clock) {}

  // Dates a write that has waited so long before it came here.
  Write begin(std::uint64_t now, std::uint64_t waited, bool has_read_log) const;
  // Returns nullopt if the write yields. It must not be stored then.
  // REQUIRES: the log has been read up to its end since the write began, and writes come in order.
  std::optional<KeyVersion> stamp(Write& write, std::string_view key, std::uint64_t now);

  std::uint64_t epoch() const { return epoch_; }
  // The log's last mark of a clock is at this position.
  void note_mark(QueuePosition position) { epoch_ = position + 1; }
  // The index has been replaced by a reading of the whole log.
  void note_reading(std::uint64_t now, bool is_first);
  // Is called about once a second.
  void tick(std::uint64_t now);

 private:
  struct OwnStamp {
    KeyVersion version;
    QueuePosition end = 0;  // Of the log at that time.
  };
  struct RaisedStamp {
    KeyVersion version, replaced;
    QueuePosition end = 0;
  };

  std::optional<QueuePosition> end_at(std::uint64_t time) const;
  bool is_overtaken(const Write& write, const KeyedIndex::Entry& rival, std::uint64_t now) const;
  bool has_replaced(std::string_view key, KeyVersion rival) const;
  bool may_be_later(KeyVersion rival, const Write& write) const;
  KeyVersion next_own_stamp(std::uint64_t since);
  KeyVersion above(KeyVersion rival, KeyVersion own) const;

  const KeyedIndex& index_;
  const LeadersClock& clock_;
  std::uint64_t epoch_ = 0, first_read_at_ = 0;
  KeyVersion last_stamp_;
  // The time and the log's end at the last ticks, and the stamps by the clock since. Both ascend.
  std::array<std::pair<std::uint64_t, QueuePosition>, 32> earlier_ends_{};
  Fifo<OwnStamp> own_stamps_;
  // The writes of that period which have replaced a value with a later time or a higher epoch.
  std::map<std::string, RaisedStamp, std::less<>> raised_stamps_;
};

}  // namespace coney
