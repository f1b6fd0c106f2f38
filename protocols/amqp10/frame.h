#pragma once
// The frames of AMQP 1.0 (section 2.3). Views point into the given bytes. Pure.

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include "protocols/amqp10/composite.h"

namespace amqp10 {

inline constexpr std::string_view kProtocolHeader{"AMQP\0\1\0\0", 8};
inline constexpr std::string_view kSaslHeader{"AMQP\3\1\0\0", 8};
inline constexpr std::string_view kHeartbeat{"\0\0\0\x08\2\0\0\0", 8};
inline constexpr std::size_t kFrameHeaderSize = 8;
inline constexpr std::uint32_t kMinMaxFrameSize = 512;  // Every peer takes frames of this size.

inline constexpr std::uint8_t kAmqpFrame = 0, kSaslFrame = 1;

struct Frame {
  std::uint8_t type = kAmqpFrame;
  std::uint16_t channel = 0;
  std::string_view body{};  // Is empty in a heartbeat.
};

enum class FrameStatus : std::uint8_t { kFrame, kNeedMore, kTooLarge, kMalformed };
struct FrameRead {
  FrameStatus status = FrameStatus::kNeedMore;
  std::uint32_t size = 0;  // Of the whole frame, as soon as its header is there.
  Frame frame{};
};

// Reads the frame at the beginning of `bytes`. Its header alone shows the two faults.
inline FrameRead read_frame(std::string_view bytes, std::uint32_t max_size) {
  if (bytes.size() < kFrameHeaderSize) return {};
  const auto size = amqp::wire::load<std::uint32_t>(bytes.data());
  const std::size_t offset = std::size_t{4} * static_cast<std::uint8_t>(bytes[4]);
  if (size > max_size) return {FrameStatus::kTooLarge, size};
  if (offset < kFrameHeaderSize || offset > size) return {FrameStatus::kMalformed, size};
  if (bytes.size() < size) return {FrameStatus::kNeedMore, size};
  return {FrameStatus::kFrame,
          size,
          {static_cast<std::uint8_t>(bytes[5]), amqp::wire::load<std::uint16_t>(bytes.data() + 6),
           bytes.substr(offset, size - offset)}};
}

struct FrameBody {
  std::uint64_t performative = 0;  // The number of its descriptor, also if that was a symbol.
  Value fields{};                  // For decode_fields().
  std::string_view payload{};      // Of a transfer.
};
// Returns nullopt if the body does not begin with a described list.
std::optional<FrameBody> split_body(std::string_view body);

// The size counts the performative and the payload. Returns the end of the header.
inline char* store_frame_header(char* to, std::size_t body_size, std::uint16_t channel,
                                std::uint8_t type = kAmqpFrame) {
  to = amqp::wire::store(to, static_cast<std::uint32_t>(kFrameHeaderSize + body_size));
  *to++ = kFrameHeaderSize / 4;
  *to++ = static_cast<char>(type);
  return amqp::wire::store(to, channel);
}

// Appends a whole frame. The performative decides whether it is one of SASL.
template <Composite Performative>
void append_frame(std::string& out, std::uint16_t channel, const Performative& performative,
                  std::string_view payload = {}) {
  constexpr std::uint8_t kType = Performative::kDescriptor.number >= 0x40 ? kSaslFrame : kAmqpFrame;
  const std::size_t begin = out.size();
  out.append(kFrameHeaderSize, '\0');
  Writer to(out);
  encode(to, performative);
  out.append(payload);
  store_frame_header(&out[begin], out.size() - begin - kFrameHeaderSize, channel, kType);
}

// Sequence numbers wrap around (RFC 1982). The result is negative if `later` comes first.
constexpr std::int32_t distance(std::uint32_t earlier, std::uint32_t later) {
  return static_cast<std::int32_t>(later - earlier);
}

}  // namespace amqp10
