#pragma once
// Checks the chunks of one pass through a stream that holds the messages of PublishFrames, numbered
// from 0. Pure.

#include <isa-l/crc.h>

#include <cstdint>
#include <string_view>

#include "amqp/wire.h"
#include "protocols/stream/entry.h"
#include "tests/bench/failure.h"
#include "tests/bench/stream/publish_frames.h"

namespace bench::stream {

class HistoryCheck {
 public:
  explicit HistoryCheck(std::uint64_t messages) : messages_(messages) {}

  bool is_complete() const { return next_ == messages_; }

  // `chunk` begins with its header. Throws Failure if the chunk is damaged, or if a message is
  // missing, repeated, out of order or beyond the expected number.
  void take(std::string_view chunk) {
    amqp::Decoder from(chunk);
    from.bytes(2);  // The magic number and the chunk's type.
    const std::uint16_t entries = from.u16();
    const std::uint32_t records = from.u32();
    from.bytes(24);  // The time, the epoch and the first offset.
    const std::uint32_t checksum = from.u32();
    const std::uint32_t size = from.u32();
    from.bytes(8);  // The sizes of the trailer and the filter, which readers do not get.
    const std::string_view data = from.bytes(size);
    if (!from.ok()) throw Failure("the chunk at message {} is cut short", next_);
    if (crc32_gzip_refl(0, reinterpret_cast<const unsigned char*>(data.data()), size) != checksum)
      throw Failure("the chunk at message {} has a wrong checksum", next_);
    const std::uint64_t first = next_;
    take_entries(data);
    if (next_ - first != entries || entries != records)
      throw Failure("the chunk at message {} has wrong counts in its header", first);
    if (next_ > messages_) throw Failure("the stream has more than {} messages", messages_);
  }

 private:
  void take_entries(std::string_view data) {
    for (; !data.empty(); ++next_) {
      const auto entry = coney::stream_protocol::take_entry(data);
      if (!entry || entry->is_batch || entry->data.size() < kNumberAt + sizeof next_)
        throw Failure("message {} is not one of the generator's", next_);
      const auto number = amqp::wire::load<std::uint64_t>(entry->data.data() + kNumberAt);
      if (number != next_) throw Failure("message {} came instead of message {}", number, next_);
    }
  }

  std::uint64_t messages_;
  std::uint64_t next_ = 0;
};

}  // namespace bench::stream
