#pragma once
// The one encoder and the one decoder of all commands in commands.h. Pure.
//
// A command has a `kKey`, a `kVersion` unless that is 1, and a function `fields` that ties its
// members in the order of the wire. A std::string_view has a size of 16 bits, and a std::vector a
// count of 32 bits. A std::optional can only be the last field, and is left out if it is empty.

#include <cassert>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <tuple>
#include <type_traits>
#include <vector>

#include "amqp/wire.h"
#include "protocols/stream/frame.h"

namespace coney::stream_protocol {

// Has a size of 32 bits, of which -1 stands for no bytes.
struct Bytes {
  std::string_view value;
};

// All that is left of the frame.
struct Rest {
  std::string_view value;
};

// Where reading begins.
struct OffsetSpec {
  enum class Kind : std::uint16_t { kNone, kFirst, kLast, kNext, kOffset, kTime };

  Kind kind = Kind::kNone;
  std::uint64_t value = 0;  // The offset, or signed milliseconds since 1970.

  bool has_value() const { return kind == Kind::kOffset || kind == Kind::kTime; }
  bool operator==(const OffsetSpec&) const = default;
};

template <typename Command>
constexpr std::uint16_t version_of() {
  if constexpr (requires { Command::kVersion; }) {
    return Command::kVersion;
  } else {
    return 1;
  }
}

class FieldWriter {
 public:
  explicit FieldWriter(std::string& out) : out_(out) {}

  void write(std::uint8_t value) { out_.u8(value); }
  void write(bool value) { out_.u8(value ? 1 : 0); }
  void write(std::uint16_t value) { out_.u16(value); }
  void write(std::uint32_t value) { out_.u32(value); }
  void write(std::uint64_t value) { out_.u64(value); }
  void write(std::int64_t value) { out_.u64(static_cast<std::uint64_t>(value)); }
  void write(Key key) { out_.u16(static_cast<std::uint16_t>(key)); }
  void write(Code code) { out_.u16(static_cast<std::uint16_t>(code)); }
  void write(Bytes bytes) { out_.long_string(bytes.value); }
  void write(Rest rest) { out_.bytes(rest.value); }
  // A longer text is cut.
  void write(std::string_view text) {
    text = text.substr(0, UINT16_MAX);
    out_.u16(static_cast<std::uint16_t>(text.size()));
    out_.bytes(text);
  }
  void write(const OffsetSpec& spec) {
    out_.u16(static_cast<std::uint16_t>(spec.kind));
    if (spec.has_value()) out_.u64(spec.value);
  }
  template <typename Item>
  void write(const std::vector<Item>& items) {
    out_.u32(static_cast<std::uint32_t>(items.size()));
    for (const Item& item : items) write(item);
  }
  template <typename Field>
  void write(const std::optional<Field>& field) {
    if (field) write(*field);
  }
  template <typename Record>
  void write(const Record& record) {
    std::apply([this](const auto&... field) { (this->write(field), ...); }, Record::fields(record));
  }

 private:
  amqp::Encoder out_;
};

class FieldReader {
 public:
  explicit FieldReader(std::string_view bytes) : from_(bytes) {}

  // Returns false unless the bytes are exactly the command's fields.
  template <typename Command>
  bool read_all(Command& command) {
    std::apply([this](auto&... field) { this->read_in_turn(field...); }, Command::fields(command));
    return from_.ok() && from_.at_end();
  }

 private:
  void read_in_turn() {}
  template <typename Field, typename... Later>
  void read_in_turn(Field& field, Later&... later) {
    read(field);
    read_in_turn(later...);
  }
  // Clients leave out an empty list at the end of a frame. As in RabbitMQ, its count is ignored.
  template <typename Item>
  void read_in_turn(std::vector<Item>& items) {
    if (!from_.at_end()) from_.u32();
    while (!from_.at_end()) read(items.emplace_back());
  }

  void read(std::uint8_t& value) { value = from_.u8(); }
  void read(bool& value) { value = from_.u8() != 0; }
  void read(std::uint16_t& value) { value = from_.u16(); }
  void read(std::uint32_t& value) { value = from_.u32(); }
  void read(std::uint64_t& value) { value = from_.u64(); }
  void read(std::int64_t& value) { value = static_cast<std::int64_t>(from_.u64()); }
  void read(Key& key) { key = Key{from_.u16()}; }
  void read(Code& code) { code = Code{from_.u16()}; }
  void read(std::string_view& text) { text = from_.bytes(from_.u16()); }
  void read(Rest& rest) { rest.value = from_.bytes(from_.remaining()); }
  void read(Bytes& bytes) {
    const std::uint32_t size = from_.u32();
    if (size != UINT32_MAX) bytes.value = from_.bytes(size);
  }
  void read(OffsetSpec& spec) {
    spec.kind = OffsetSpec::Kind{from_.u16()};
    if (spec.kind > OffsetSpec::Kind::kTime) from_.fail();
    if (spec.has_value()) spec.value = from_.u64();
  }
  // Each item takes some bytes, so a false count allocates nothing.
  template <typename Item>
  void read(std::vector<Item>& items) {
    for (std::uint32_t left = from_.u32(); left != 0 && from_.ok(); --left)
      read(items.emplace_back());
  }
  template <typename Field>
  void read(std::optional<Field>& field) {
    if (!from_.at_end()) read(field.emplace());
  }
  template <typename Record>
  void read(Record& record) {
    std::apply([this](auto&... field) { (this->read(field), ...); }, Record::fields(record));
  }

  amqp::Decoder from_;
};

template <typename Command>
void append_frame(std::string& out, const Command& command) {
  const std::size_t begin = out.size();
  out.append(kFrameHeadSize, '\0');
  FieldWriter(out).write(command);
  store_frame_head(out.data() + begin, Command::kKey, version_of<Command>(),
                   out.size() - begin - kFrameHeadSize);
}

template <typename Command>
std::string encode(const Command& command) {
  std::string out;
  append_frame(out, command);
  return out;
}

// Returns nullopt if the frame is malformed, or has another key or version. The command's views are
// into the frame.
template <typename Command>
std::optional<Command> decode(const Frame& frame) {
  if (frame.key != Command::kKey || frame.version != version_of<Command>()) return std::nullopt;
  Command command{};
  if (!FieldReader(frame.fields).read_all(command)) return std::nullopt;
  return command;
}

}  // namespace coney::stream_protocol
