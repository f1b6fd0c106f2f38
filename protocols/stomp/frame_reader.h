#pragma once
// Finds the frames in the bytes from a client (STOMP 1.2, "Augmented BNF"). It copies no body, and
// remembers how far it has searched, so its time is linear however the bytes are split. Pure.
//
// As in RabbitMQ, every version may end lines with CR LF and escape its headers. Where the
// specification has no escapes, in 1.0 and in CONNECT, any other backslash stands for itself.

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "protocols/limits.h"
#include "protocols/stomp/frame.h"

namespace stomp {

enum class FrameFault : std::uint8_t {
  kTooLarge,
  kTooManyHeaders,
  kHeaderWithoutColon,
  kUnknownEscape,
  kNulInHeaders,
  kBadContentLength,
  kBodyTooLong,
};

// A sentence for the client.
std::string_view to_string(FrameFault fault);

// Returns the size of the heartbeats and stray NUL bytes that `bytes` begin with.
std::size_t padding_size(std::string_view bytes);

class FrameReader {
 public:
  static constexpr std::size_t kMostHeaders =
      coney::limit::kHeaders;  // With different names, as in RabbitMQ.
  static constexpr std::size_t kMostHeaderLines =
      coney::limit::kHeaderLines;  // With those that repeat a name.

  struct Result {
    std::size_t size = 0;  // Of the frame with its NUL; 0 if it is incomplete or has a fault.
    std::optional<FrameFault> fault;
  };

  // `max_size` counts all bytes of a frame.
  explicit FrameReader(std::size_t max_size) : max_size_(max_size) {}

  // Both apply from the next frame on. The version decides whether values keep leading spaces.
  std::size_t max_size() const { return max_size_; }
  void set_max_size(std::size_t max_size) { max_size_ = max_size; }
  void set_version(Version version) { version_ = version; }

  // REQUIRES: `bytes` do not begin with padding. If the last call found an incomplete frame, they
  // begin with the bytes of that call, which may have moved.
  Result read(std::string_view bytes);
  // The frame that read() has just found. It holds until the next call, and as long as the bytes.
  const Frame& frame() const { return frame_; }

 private:
  // What is known of an incomplete frame. The head is all in front of the body.
  struct Progress {
    std::size_t searched = 0;
    std::size_t head_size = 0;  // 0 until the head is complete.
    std::optional<std::size_t> body_size;
  };
  using MaybeFault = std::optional<FrameFault>;

  Result advance(std::string_view bytes);
  MaybeFault find_head(std::string_view bytes);
  MaybeFault take_content_length();
  Result find_end(std::string_view bytes);
  MaybeFault parse_head(std::string_view head);
  MaybeFault add_header(std::string_view line, bool has_escapes);
  bool unescape(std::string_view& text);
  void trim_values();

  std::size_t max_size_;
  Version version_ = Version::k10;
  Progress progress_;
  std::vector<std::size_t> line_ends_;  // Of the command and the headers that have been found.
  std::uint64_t name_bits_ = 0;         // Has a bit for the hash of each name in frame_.
  Frame frame_;
  std::string unescaped_;  // Has the names and values of frame_ that had escapes.
};

}  // namespace stomp
