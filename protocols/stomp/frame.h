#pragma once
// A frame of STOMP 1.0 to 1.2 as a client sends it. Pure.

#include <charconv>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

namespace stomp {

enum class Version : std::uint8_t { k10, k11, k12 };

// The command STOMP is another name of CONNECT.
enum class Command : std::uint8_t {
  kUnknown,
  kConnect,
  kSend,
  kSubscribe,
  kUnsubscribe,
  kAck,
  kNack,
  kBegin,
  kCommit,
  kAbort,
  kDisconnect,
};

Command command_named(std::string_view name);

struct Header {
  std::string_view name, value;
  bool operator==(const Header&) const = default;
};

// A hash that is quicker than a comparison of two names, and below kNameHashes.
inline constexpr std::size_t kNameHashes = 64;
constexpr std::size_t hash_of_name(std::string_view name) {
  if (name.empty()) return 0;
  const std::size_t first = static_cast<std::uint8_t>(name.front());
  return (name.size() * 1 + first * 47 + static_cast<std::uint8_t>(name.back())) % kNameHashes;
}

// Returns nullopt unless the text is `true`, `True`, `false` or `False`, as RabbitMQ does.
std::optional<bool> parse_flag(std::string_view text);

// All members are views. Headers are unescaped, and no name occurs twice.
struct Frame {
  Command command = Command::kUnknown;
  std::string_view name;  // Of the command.
  std::vector<Header> headers;
  std::string_view body;

  std::optional<std::string_view> find(std::string_view header) const {
    for (const Header& each : headers) {
      if (each.name == header) return each.value;
    }
    return std::nullopt;
  }
  std::optional<bool> flag(std::string_view header) const;
};

// A copy of a frame that owns its bytes.
class KeptFrame {
 public:
  explicit KeptFrame(const Frame& frame);
  KeptFrame(const KeptFrame&) = delete;
  KeptFrame& operator=(const KeptFrame&) = delete;

  const Frame& frame() const { return frame_; }
  // The bytes of memory that it takes.
  std::size_t size() const {
    return sizeof *this + bytes_.size() + frame_.headers.size() * sizeof(Header);
  }

 private:
  std::string bytes_;
  Frame frame_;
};

// Returns nullopt unless the whole text is a decimal number that fits. Spaces may surround it.
template <typename Number>
std::optional<Number> parse_number(std::string_view text) {
  while (text.starts_with(' ')) text.remove_prefix(1);
  while (text.ends_with(' ')) text.remove_suffix(1);
  Number number{};
  const char* const end = text.data() + text.size();
  const auto [stop, error] = std::from_chars(text.data(), end, number);
  return error == std::errc{} && stop == end ? std::optional(number) : std::nullopt;
}

// Returns the items of a list with commas. They keep their spaces.
std::vector<std::string_view> split_list(std::string_view list);

}  // namespace stomp
