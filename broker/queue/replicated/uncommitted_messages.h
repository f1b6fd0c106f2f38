#pragma once
// The messages that a leader has logged and that are not committed yet. Pure.

#include <cassert>
#include <cstdint>
#include <utility>

#include "broker/base/fifo.h"
#include "broker/model/message/message.h"
#include "persistence/stored_ids.h"

namespace coney {

class UncommittedMessages {
 public:
  struct Entry {
    QueuePosition position = 0;
    MessageRef message;
    bool takes_room = true;  // See QueueCore::will_expire_on_arrival().
    bool is_transferred = false;
  };

  std::uint64_t size() const { return entries_.size(); }
  // These totals cover only the messages that count towards the queue's length limit.
  std::uint64_t count() const { return count_; }
  std::uint64_t bytes() const { return bytes_; }

  void add(Entry next) {
    if (next.takes_room) {
      ++count_;
      bytes_ += next.message->body().size();
    }
    entries_.push_back(std::move(next));
  }
  bool is_next_transferred() const { return !entries_.empty() && entries_.front().is_transferred; }
  // Notes that the message at this position is committed. Returns the message, or null if another
  // leader has logged it.
  MessageRef commit(QueuePosition position) {
    if (entries_.empty() || entries_.front().position != position) return {};
    Entry first = std::move(entries_.front());
    entries_.pop_front();
    if (first.takes_room) {
      assert(count_ != 0 && bytes_ >= first.message->body().size());
      --count_;
      bytes_ -= first.message->body().size();
    }
    return std::move(first.message);
  }
  // The replica has lost its leadership, and the proxies resend these messages to the next leader.
  void clear() {
    entries_.clear();
    count_ = bytes_ = 0;
  }

 private:
  Fifo<Entry> entries_;
  std::uint64_t count_ = 0, bytes_ = 0;
};

}  // namespace coney
