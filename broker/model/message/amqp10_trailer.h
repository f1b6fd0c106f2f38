#pragma once
// The trailer of a message that was published with AMQP 1.0: the bytes around its payload, and what
// the broker has changed since. Pure.
//
// Its first byte is no type of an AMQP field, for the reasons given in mqtt_trailer.h. Then come a
// byte for the body's form, a byte for has_one_key, the number of annotations (u32), and the views
// below as long strings. Empty ones at the end are left out.

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include "amqp/wire.h"
#include "broker/model/message/message.h"

namespace coney {

// The views are into the message, or into the caller's memory.
struct Amqp10Trailer {
  static constexpr char kTag = '1';

  // What Message::body() holds.
  enum class Body : std::uint8_t {
    kBytes,    // The contents of the data sections, or of an unwrapped binary value.
    kText,     // The contents of an unwrapped string value.
    kEncoded,  // The encoded sections of the body, and the footer.
  };

  Body body = Body::kBytes;
  // As Message::has_one_key(), which no version of StoredMessage can say together with a trailer.
  bool has_one_key = false;
  std::uint32_t annotation_count = 0;
  // The keys and values of the message annotations, without x-exchange and x-routing-key.
  std::string_view annotations{};
  // The bare message up to the first byte of Message::body().
  std::string_view front{};
  // The second and later data sections without their contents, and the section of the footer.
  std::string_view later_heads{};
  std::string_view footer{};
  // The names of the headers that the broker has set or removed, as ascending short strings.
  std::string_view changed_headers{};
  // For each of the broker's entries in x-death, the first and the last time (u64, milliseconds
  // since 1970). The header has only the first time, in seconds.
  std::string_view death_times{};

  // Returns nullopt if the bytes are another kind of trailer, or none.
  static std::optional<Amqp10Trailer> read(std::string_view trailer);
  static std::optional<Amqp10Trailer> of(const Message& message) { return read(message.trailer()); }
  // Replaces the contents of `out`, which none of the views may point into.
  void write(std::string& out) const;
};

[[gnu::flatten]] inline std::optional<Amqp10Trailer> Amqp10Trailer::read(std::string_view trailer) {
  if (!trailer.starts_with(kTag)) return std::nullopt;
  amqp::Decoder from(trailer.substr(1));
  const auto part = [&from] { return from.at_end() ? std::string_view() : from.long_string(); };
  const Amqp10Trailer read{Body{from.u8()}, from.u8() != 0, from.u32(), part(), part(),
                           part(),          part(),         part(),     part()};
  return from.ok() ? std::optional(read) : std::nullopt;
}

}  // namespace coney
