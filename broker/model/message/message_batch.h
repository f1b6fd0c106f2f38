#pragma once
// Consecutive messages with the same destination. Look-ups, counting and mail are done once for
// the whole batch.

#include <boost/container/small_vector.hpp>
#include <cstdint>
#include <span>

#include "broker/model/message/message.h"
#include "persistence/stored_ids.h"

namespace coney {

// A batch of one message does not allocate.
class MessageBatch {
 public:
  MessageBatch() = default;
  MessageBatch(MessageRef only) { add(std::move(only)); }  // NOLINT(google-explicit-constructor)

  void reserve(std::size_t count) { messages_.reserve(count); }
  void add(MessageRef message) {
    bytes_ += message->size();
    messages_.push_back(std::move(message));
  }

  bool empty() const { return messages_.empty(); }
  std::uint32_t size() const { return static_cast<std::uint32_t>(messages_.size()); }
  // The sum of Message::size(), taken when each message was added.
  std::uint64_t bytes() const { return bytes_; }

  const MessageRef& front() const { return messages_.front(); }
  std::span<MessageRef> all() { return {messages_.data(), messages_.size()}; }
  std::span<const MessageRef> all() const { return {messages_.data(), messages_.size()}; }

 private:
  boost::container::small_vector<MessageRef, 1> messages_;
  std::uint64_t bytes_ = 0;
};

// The bodies of a batch have consecutive ids in the log, or none.
inline BodyId body_after(BodyId first, std::uint64_t count) {
  return first == BodyId{} ? first : BodyId{static_cast<std::uint64_t>(first) + count};
}

}  // namespace coney
