#pragma once
// The publish frames of the stream protocol that the generator sends. They are encoded once and
// renumbered before each write, so that the generator spends little time on a message. Pure.

#include <algorithm>
#include <cstdint>
#include <random>
#include <string>
#include <string_view>
#include <vector>

#include "amqp/wire.h"
#include "protocols/amqp10/sections.h"
#include "protocols/amqp10/writer.h"
#include "tests/bench/stream/keys.h"

namespace bench::stream {

inline constexpr std::uint8_t kPublisherId = 0;
// A message's number is its message-id. The id's eight bytes follow the descriptor of the
// properties, the head of their list, and a format code.
inline constexpr std::size_t kNumberAt = 3 + 3 + 1;
inline constexpr std::size_t kSmallestBody = 10;  // Every body begins with the number, too.

class PublishFrames {
 public:
  // Bodies are random bytes, and their sizes are within a fifth of `body_size`.
  // REQUIRES: body_size >= kSmallestBody, and messages_per_frame > 0.
  PublishFrames(std::size_t body_size, std::size_t messages_per_frame) {
    std::mt19937 random(1);
    std::uniform_int_distribution<std::size_t> sizes(body_size - body_size / 5,
                                                     body_size + body_size / 5);
    for (std::size_t bytes = 0; bytes < kPoolBytes; bytes += frames_.back().bytes.size()) {
      Frame& frame = frames_.emplace_back(messages_per_frame);
      for (std::size_t n = 0; n < messages_per_frame; ++n) frame.add(sizes(random), random);
    }
  }

  std::size_t largest_frame() const {
    std::size_t largest = 0;
    for (const Frame& frame : frames_) largest = std::max(largest, frame.bytes.size());
    return largest;
  }

  // Returns a frame whose publishing ids and message numbers count up from the given ones. The view
  // lives until the next call.
  std::string_view next(std::uint64_t publishing_id, std::uint64_t number) {
    Frame& frame = frames_[turn_++ % frames_.size()];
    char* const bytes = frame.bytes.data();
    for (const Place& place : frame.places) {
      amqp::wire::store(bytes + place.publishing_id, publishing_id++);
      amqp::wire::store(bytes + place.message + kNumberAt, number);
      amqp::wire::store(bytes + place.body, number++);
    }
    return frame.bytes;
  }

 private:
  static constexpr std::size_t kPoolBytes = std::size_t{512} * 1024;  // It stays in a core's cache.

  struct Place {
    std::size_t publishing_id, message, body;
  };

  struct Frame {
    explicit Frame(std::size_t messages) {
      amqp::Encoder to(bytes);
      to.u32(0);
      to.u16(key::kPublish);
      to.u16(kCommandVersion);
      to.u8(kPublisherId);
      to.u32(static_cast<std::uint32_t>(messages));
    }

    void add(std::size_t body_size, std::mt19937& random) {
      const std::string message = make_message(body_size, random);
      const std::size_t begin = bytes.size();
      amqp::Encoder to(bytes);
      to.u64(0);
      to.long_string(message);
      to.patch_u32(0, static_cast<std::uint32_t>(bytes.size() - 4));
      places.push_back({begin, bytes.size() - message.size(), bytes.size() - body_size});
    }

    std::string bytes;
    std::vector<Place> places;
  };

  static std::string make_message(std::size_t body_size, std::mt19937& random) {
    std::string id, message, body(body_size, '\0');
    std::ranges::generate(body, [&random] { return static_cast<char>(random()); });
    amqp10::Writer(id).uint64(UINT64_MAX);  // This value takes the widest encoding.
    amqp10::Writer to(message);
    amqp10::encode(to, amqp10::Properties{.message_id = amqp10::Value::of(id),
                                          .content_type = "application/octet-stream"});
    to.descriptor(amqp10::kApplicationProperties.number);
    const amqp10::Writer::Mark map = to.begin();
    to.string("tenant");
    to.string(std::to_string(random() % 10'000));
    to.end_map(map);
    to.descriptor(amqp10::kData.number);
    to.binary(body);
    return message;
  }

  std::vector<Frame> frames_;
  std::size_t turn_ = 0;
};

}  // namespace bench::stream
