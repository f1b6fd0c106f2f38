#pragma once
// What the messages of a keyed log amount to: the winning entry of each key, and the garbage that
// can leave the log. The order in which messages are applied does not change the winners. Pure.
//
// The body of a message is: the format (1), a byte that is 1 for a tombstone, the version's epoch
// and nonce (u64 each), the key with its length (u32), and the value. Numbers are big-endian.
//
// The message of a topic has the version 0, and is newer than all that were written before it. It
// may have a *stamp* (see write_order.h), which says when that was, and otherwise its position
// does. The stamp is the routing key, so release 0.4.0 ignores it.

#include <compare>
#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "broker/base/fifo.h"
#include "broker/model/message/message.h"
#include "broker/protocols/mqtt/state/topic_lookup.h"
#include "broker/queue/core/message_lane.h"

namespace coney {

// Of two entries with one key, the higher version wins, and then the later position.
struct KeyVersion {
  std::uint64_t epoch = 0, nonce = 0;
  friend auto operator<=>(const KeyVersion&, const KeyVersion&) = default;
};

// The views are into the message, or into the caller's memory.
struct KeyedRecord {
  std::string_view key;
  KeyVersion version{};
  std::optional<std::string_view> value{};  // A tombstone has none.

  MessageRef encode(std::optional<KeyVersion> stamp = {}) const;
  static std::optional<KeyedRecord> decode(const Message& message);
};

class KeyedIndex {
 public:
  // The position of an entry that is only in this node's memory.
  static constexpr QueuePosition kNotLogged = UINT64_MAX;

  struct Entry {
    KeyVersion version;
    QueuePosition position = 0;
    std::uint32_t size = 0;  // Of the message's body.
    bool is_tombstone = false;
    MessageRef message{};  // Is null for a tombstone, and if the cache was full.

    // REQUIRES: there is a message.
    std::string_view value() const { return *KeyedRecord::decode(*message)->value; }
  };
  using Entries = std::map<std::string, Entry, std::less<>>;

  // Keeps the message of a winner in memory if `admits` has room for so many bytes, or is empty.
  using Admits = std::function<bool(std::uint64_t)>;
  explicit KeyedIndex(Admits admits = {}, bool has_topics = false)
      : admits_(std::move(admits)),
        topics_(has_topics ? std::make_unique<TopicLookup>() : nullptr) {}
  KeyedIndex empty_copy() const { return KeyedIndex(admits_, topics_ != nullptr); }

  std::uint64_t cached_bytes() const { return cached_; }
  // Drops the messages of the next entries from memory, so many at most.
  void uncache(std::size_t most);

  // Has the keys with a value. REQUIRES: the keys are topics.
  const TopicLookup& topics() const { return *topics_; }
  bool is_all_cached() const { return cached_ == bytes_; }

  // Includes tombstones.
  const Entries& entries() const { return entries_; }
  // Returns null if the key has no value.
  const Entry* find(std::string_view key) const;
  // Of the entries that have a value.
  std::uint64_t count() const { return count_; }
  std::uint64_t bytes() const { return bytes_; }
  // What the garbage takes, in the log and in memory.
  std::uint64_t garbage_bytes() const { return garbage_bytes_; }
  // The position behind the last message that was applied; 0 before the first.
  QueuePosition end() const { return end_; }
  // Is higher than the epoch of each message that was written before those applied here.
  std::uint64_t next_epoch() const { return std::max(end_, highest_epoch_ + 1); }

  struct Replaced {
    std::string_view key;           // A view into the message.
    std::optional<Entry> before{};  // Unset if the key had no value.
  };
  // Returns nullopt if the message has lost, or has an unknown format. `now` is monotonic.
  std::optional<Replaced> apply(QueuePosition position, const MessageRef& message,
                                std::uint64_t now);
  // Has to follow if messages were applied in another order than that of their positions.
  void sort_garbage();

  // Returns, by ascending position, messages that have been garbage since `since` or longer. A
  // tombstone never comes before the values that it hides. The log's last message stays, so that a
  // reader finds the end.
  std::vector<ReadyMessage> due_garbage(std::uint64_t since, std::size_t most) const;
  // The log no longer has the messages that due_garbage() has returned last.
  void forget_garbage(std::size_t count);

 private:
  struct Garbage {
    ReadyMessage message;
    std::uint64_t since = 0;
    std::optional<std::string> tombstone_of{};
  };

  void discard(const Entry& entry, std::string_view key, std::uint64_t now);
  void put_last(const Entry& tombstone);
  void uncount(const Entry& entry);

  Admits admits_;
  std::string next_uncached_;
  std::unique_ptr<TopicLookup> topics_;
  Entries entries_;
  Fifo<Garbage> garbage_;
  std::uint64_t count_ = 0, bytes_ = 0, cached_ = 0, garbage_bytes_ = 0, highest_epoch_ = 0;
  QueuePosition end_ = 0;
};

}  // namespace coney
