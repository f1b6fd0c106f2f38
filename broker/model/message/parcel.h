#pragma once
// Bytes for another node, in pieces: small things are copied together, large ones stay where they
// are until the socket has them. Pure.

#include <cstring>
#include <string>
#include <string_view>
#include <vector>

#include "broker/model/message/message.h"
#include "persistence/encoding.h"
#include "persistence/groups/payload.h"

namespace coney {

using Parcel = std::vector<Payload>;

class ParcelWriter {
 public:
  std::size_t size() const { return closed_ + static_cast<std::size_t>(next_ - begin_); }

  void number(std::uint64_t value) {
    next_ = encoding::store_varint(room(encoding::kMaxVarint), value);
  }
  // So many bytes, which may be filled in until take().
  char* skip(std::size_t count) {
    next_ = room(count) + count;
    return next_ - count;
  }
  void copy(std::string_view bytes) {
    if (!bytes.empty()) std::memcpy(skip(bytes.size()), bytes.data(), bytes.size());
  }
  void share(const Payload& bytes);
  // Its length, and the message as StoredMessage::decode() takes it.
  void message(const MessageRef& message);

  // All that was written; begins anew, and holds no memory.
  Parcel take();
  std::string take_joined();

 private:
  char* room(std::size_t count) {
    if (static_cast<std::size_t>(end_ - next_) < count) [[unlikely]]
      begin_chunk(count);
    return next_;
  }
  void begin_chunk(std::size_t count);
  void close_piece();

  Parcel pieces_;
  std::size_t closed_ = 0;  // bytes in them
  std::shared_ptr<char[]> chunk_;
  char *begin_ = nullptr, *next_ = nullptr, *end_ = nullptr;  // of the open piece, in the chunk
};

}  // namespace coney
