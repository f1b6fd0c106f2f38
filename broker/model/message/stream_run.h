#pragma once
// A run: entries of the stream protocol that one publisher has sent together. A stream stores it as
// one Message, which occupies an offset for each message in it. Its body is the entries as they
// came, so a chunk needs no encoding. Only streams hold runs, and clients of other protocols get
// them unpacked. Pure.
//
// The other fields are the trailer, whose first byte is no type of an AMQP field, for the reasons
// given in mqtt_trailer.h. Then come a byte of flags, `messages` (u32), `entries` (u16), and the
// optional fields that the flags name.

#include <cstdint>
#include <optional>
#include <string_view>

#include "broker/model/message/message.h"

namespace coney {

// The views are into the message, or into the caller's memory.
struct StreamRun {
  // A run of several entries has at most so many bytes, both as it is and unpacked.
  static constexpr std::size_t kMostBytes = std::size_t{64} << 10;
  static constexpr std::uint32_t kMostMessages = UINT16_MAX;

  // Of a publisher with a name. The entries have consecutive publishing ids.
  struct Publisher {
    std::string_view name;
    std::uint64_t first_id = 0;
    // The highest id that was sent since the publisher was declared. A stream that lacks this id
    // refuses the run, because it would take the missing messages for duplicates when they return.
    std::optional<std::uint64_t> previous_id{};
    std::uint64_t claim = 0;  // See ClaimName. A run without a claim has 0.
  };

  // The CRC-32 of a chunk before and after this run's entries. The first is 0 unless the run
  // continues another one. Release 0.4.0 ignores them.
  struct Checksums {
    std::uint32_t before = 0, after = 0;
  };

  std::uint32_t messages = 0;
  std::uint16_t entries = 0;
  // The run was sent together with the run before it, so the two may share a chunk.
  bool continues = false;
  std::optional<std::string_view> filter_value{};  // Of all entries; at most 65,535 bytes.
  std::optional<Publisher> publisher{};
  std::optional<Checksums> checksums{};

  // REQUIRES: there is a publisher.
  std::uint64_t last_id() const { return publisher.value().first_id + entries - 1; }

  // Returns nullopt for any other message.
  static std::optional<StreamRun> of(const Message& message) {
    return message.trailer().starts_with(kTag) ? read(message.trailer()) : std::nullopt;
  }
  // A *gap* is a run without a body. It fills the offsets that have no message in a copied stream,
  // so that the storage can still take a missing position for damage.
  static MessageRef gap(std::uint32_t offsets) { return StreamRun{offsets, 1}.builder(0).finish(); }
  static bool is_gap(const Message& message) { return message.body().empty() && of(message); }
  // REQUIRES: `body` is `entries` whole entries with `messages` messages, and none is empty.
  MessageRef with_body(std::string_view body) const;
  // The same for a body of this size that the caller appends in parts.
  MessageBuilder builder(std::size_t body_size) const;
  // Ends a builder() whose run had these checksums, and computes `after` for both.
  static MessageRef finish(MessageBuilder&& run, Checksums& checksums);
  // Returns the entries behind this publishing id. REQUIRES: `run` has the id, and a later one.
  static MessageRef behind(const Message& run, std::uint64_t id);

 private:
  static constexpr char kTag = '2';

  static std::optional<StreamRun> read(std::string_view trailer);
};

}  // namespace coney
