#pragma once
// A message as the disk keeps it: a prefix that says how the rest is divided, then the bytes of the
// message as they are in memory. Pure.
//
// Prefix: version byte, size of the routing part (u32 little endian), size of the header part (u32
// little endian). The rest is the body, whose size the header says, and the trailer.
// Persistence is told beside it.
//
// Versions: 1, 2 when the message has been dead-lettered; 3 and 4 for the same with a trailer; 5
// when it has been dead-lettered with a new routing key. An Amqp10Trailer outlasts a new key, so
// such a message has version 4, and the trailer says that its key is new. A StreamRun has
// version 6, so that an older replica stays behind instead of taking it for one message.

#include <array>
#include <memory>
#include <optional>
#include <string>
#include <string_view>

#include "broker/model/message/message.h"
#include "persistence/groups/payload.h"

namespace coney {

class StoredMessage {
 public:
  static constexpr std::size_t kPrefixSize = 9;

  explicit StoredMessage(const Message& message);
  std::string_view prefix() const { return {prefix_.data(), prefix_.size()}; }
  std::string_view data() const { return data_; }  // lives as long as the message

  // From prefix and data back to back, as a copy. Empty when the bytes are not a message.
  // A StreamRun that is a large part of `whole` borrows its bytes from there instead.
  // The owner of `whole` keeps `origin` alive too.
  static MessageRef decode(std::string_view bytes, bool persistent, const Payload& whole = {},
                           const FileOrigin* origin = nullptr);
  // Whether decode() fails because a newer program has written the bytes. They must be kept then.
  static bool is_of_later_version(std::string_view bytes);
  // As it comes back from the disk, whatever its delivery mode says.
  static MessageRef as_persistent(MessageRef message);

 private:
  std::array<char, kPrefixSize> prefix_;
  std::string_view data_;
};

}  // namespace coney
