#pragma once
// The contents of a body that its publisher has compressed. Pure; any thread.
//
// The first bytes identify gzip. Other data can look like zlib or raw deflate, so these need a
// label: Spring AMQP writes "deflate" into content_encoding, and Celery calls its zlib data
// "application/x-gzip" in the header "compression".

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include "broker/model/message/message.h"

namespace coney::management {

inline constexpr std::size_t kMostUnpackedBytes = std::size_t{1} << 20;

struct UnpackedBody {
  enum class End : std::uint8_t { kWhole, kLimit, kDamage };

  std::string_view compression;  // "gzip", "zlib" or "deflate"
  std::string bytes{};
  End end = End::kWhole;
};

// Returns at most `most` bytes, or nullopt if the body is not compressed.
std::optional<UnpackedBody> unpack_body(const Message& message, std::size_t most);

}  // namespace coney::management
