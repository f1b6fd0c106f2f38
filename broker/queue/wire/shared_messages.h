#pragma once
// A message for many queues or consumers of another node crosses the link once. It travels in a
// frame of its own, and the mail that a shard sends in the same turn refers to it by a number. The
// receiving node decodes it once for all its shards. Pure.
//
// A frame begins with kSharedMessagesMark. If a turn has such frames, its first frame gives the
// number of messages, and its last frame the number 0.

#include <memory>
#include <string_view>
#include <unordered_map>
#include <vector>

#include "broker/model/message/parcel.h"
#include "broker/model/message/recent_messages.h"

namespace coney {

// No shard has the number 255, and frames for the NodeListener begin with 0.
inline constexpr std::string_view kSharedMessagesMark = "\x01\xFF";

class SharedMessagesWriter {
 public:
  // `frames` are those of the turn, which have to be sent together.
  explicit SharedMessagesWriter(std::vector<Parcel>& frames) : frames_(frames) {}

  // Smaller messages are written into the mail itself.
  void share_from(std::size_t bytes) { smallest_ = bytes; }
  bool shares(const Message& message) const { return message.size() >= smallest_; }
  std::uint64_t number_of(const MessageRef& message);
  // Call it before a batch of mail is added to the frames.
  void flush();
  // Call it after the last batch.
  void end_turn();

 private:
  std::vector<Parcel>& frames_;
  std::size_t smallest_ = kLargeMessage;
  ParcelWriter open_;
  std::vector<MessageRef> messages_;  // Keeps the addresses from being used again.
  std::unordered_map<const Message*, std::uint64_t> numbers_;
};

class SharedMessagesReader {
 public:
  // After a malformed frame, mail that refers to a message of that turn cannot be decoded.
  void receive(std::string_view frame);
  // For the batches that follow; may be null. Other threads may read the elements that have
  // arrived.
  std::shared_ptr<const std::vector<MessageRef>> messages() const { return messages_; }

 private:
  std::shared_ptr<std::vector<MessageRef>> messages_;
  std::size_t arrived_ = 0;
};

}  // namespace coney
