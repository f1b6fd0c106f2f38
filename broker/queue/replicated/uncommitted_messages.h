#pragma once
// The messages that a leader has logged and that are not committed yet, and the confirms that are
// due for committed messages. Pure.

#include <cassert>
#include <cstdint>
#include <utility>
#include <vector>

#include "broker/fifo.h"
#include "broker/queue/interfaces/queue_client.h"

namespace coney {

class UncommittedMessages {
 public:
  struct Entry {
    QueuePosition position = 0;
    PublishId id;
    MessageRef message;
    bool takes_room = true;  // See QueueCore::will_expire_on_arrival().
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
  // Notes that the message at this position is committed. Returns the message, or null if another
  // leader has logged it.
  MessageRef commit(QueuePosition position) {
    if (entries_.empty() || entries_.front().position != position) return {};
    Entry first = std::move(entries_.front());
    entries_.pop_front();
    confirm(first.id);
    if (first.takes_room) {
      assert(count_ != 0 && bytes_ >= first.message->body().size());
      --count_;
      bytes_ -= first.message->body().size();
    }
    return std::move(first.message);
  }
  // A deleted queue confirms all outstanding publishes.
  void confirm_all() {
    for (const Entry& each : entries_) confirm(each.id);
  }
  std::vector<ConfirmMail> take_confirms() { return std::exchange(confirms_, {}); }
  // The replica has lost its leadership, and the proxies resend these messages to the next leader.
  void clear() {
    entries_.clear();
    count_ = bytes_ = 0;
  }

 private:
  void confirm(const PublishId& id) {
    if (id.sequence != 0 && (confirms_.empty() || !confirms_.back().join({id}))) {
      confirms_.push_back({id});
    }
  }

  Fifo<Entry> entries_;
  std::uint64_t count_ = 0, bytes_ = 0;
  std::vector<ConfirmMail> confirms_;
};

}  // namespace coney
