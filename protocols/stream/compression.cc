#include "protocols/stream/compression.h"

#define ZLIB_CONST
#include <lz4.h>
#include <lz4frame.h>
#include <snappy-c.h>
#include <zlib.h>
#include <zstd.h>

#include <climits>
#include <memory>
#include <span>

#include "amqp/wire.h"

namespace coney::stream_protocol {
namespace {

// Each function below writes to the front of this, leaves the rest in it, and returns whether the
// data was valid and has fitted.
using UnpackRoom = std::span<char>;

bool unpack_plain(std::string_view data, UnpackRoom& room) {
  if (data.size() > room.size()) return false;
  room = room.subspan(data.copy(room.data(), data.size()));
  return true;
}

bool unpack_gzip(std::string_view data, UnpackRoom& room) {
  constexpr int kDetectsHeader = 32;
  z_stream stream{};
  if (inflateInit2(&stream, MAX_WBITS + kDetectsHeader) != Z_OK) return false;
  stream.next_in = reinterpret_cast<const Bytef*>(data.data());
  stream.avail_in = static_cast<uInt>(data.size());
  stream.next_out = reinterpret_cast<Bytef*>(room.data());
  stream.avail_out = static_cast<uInt>(room.size());
  int result = inflate(&stream, Z_FINISH);
  while (result == Z_STREAM_END && stream.avail_in != 0) {
    inflateReset(&stream);
    result = inflate(&stream, Z_FINISH);
  }
  room = room.last(stream.avail_out);
  inflateEnd(&stream);
  return result == Z_STREAM_END;
}

// ---- Snappy ----

bool unpack_snappy_block(std::string_view block, UnpackRoom& room) {
  std::size_t size = room.size();
  if (snappy_uncompress(block.data(), block.size(), room.data(), &size) != SNAPPY_OK) return false;
  room = room.subspan(size);
  return true;
}

// The chunks' checksums are not verified, because the log and the segments have their own.
bool unpack_snappy_frames(std::string_view data, UnpackRoom& room) {
  constexpr std::uint8_t kCompressed = 0, kPlain = 1, kFirstSkippable = 0x80;
  constexpr std::size_t kChecksumSize = 4;
  for (amqp::Decoder from(data); !from.at_end();) {
    const std::uint8_t kind = from.u8();
    std::size_t size = 0;
    for (const int shift : {0, 8, 16}) size |= std::size_t{from.u8()} << shift;
    std::string_view chunk = from.bytes(size);
    if (!from.ok()) return false;
    if (kind >= kFirstSkippable) continue;
    if (kind > kPlain || chunk.size() < kChecksumSize) return false;
    chunk.remove_prefix(kChecksumSize);
    if (!(kind == kCompressed ? unpack_snappy_block : unpack_plain)(chunk, room)) return false;
  }
  return true;
}

constexpr std::string_view kXerialMagic{"\x82SNAPPY\0", 8};

// A header with two version numbers precedes the blocks, and may be repeated between them.
bool unpack_xerial_stream(std::string_view data, UnpackRoom& room) {
  constexpr std::size_t kHeaderSize = 16;
  amqp::Decoder from(data);
  while (from.ok() && !from.at_end()) {
    if (from.rest().starts_with(kXerialMagic)) {
      from.bytes(kHeaderSize);
    } else if (!unpack_snappy_block(from.long_string(), room)) {
      return false;
    }
  }
  return from.ok();
}

bool unpack_snappy(std::string_view data, UnpackRoom& room) {
  constexpr std::string_view kFramesMagic{"\xff\x06\0\0sNaPpY", 10};
  if (data.starts_with(kFramesMagic)) return unpack_snappy_frames(data, room);
  if (data.starts_with(kXerialMagic)) return unpack_xerial_stream(data, room);
  return unpack_snappy_block(data, room);
}

// ---- LZ4 and Zstandard ----

bool unpack_lz4_frames(std::string_view data, UnpackRoom& room) {
  LZ4F_dctx* context = nullptr;
  if (LZ4F_isError(LZ4F_createDecompressionContext(&context, LZ4F_VERSION)) != 0) return false;
  const std::unique_ptr<LZ4F_dctx, decltype(&LZ4F_freeDecompressionContext)> owner(
      context, LZ4F_freeDecompressionContext);
  for (;;) {
    std::size_t written = room.size(), read = data.size();
    const std::size_t missing =
        LZ4F_decompress(context, room.data(), &written, data.data(), &read, nullptr);
    if (LZ4F_isError(missing) != 0 || read + written == 0) return false;
    room = room.subspan(written);
    data.remove_prefix(read);
    if (missing == 0 && data.empty()) return true;
  }
}

bool unpack_lz4(std::string_view data, UnpackRoom& room) {
  if (data.starts_with("\x04\x22\x4d\x18")) return unpack_lz4_frames(data, room);
  const int size = LZ4_decompress_safe(data.data(), room.data(), static_cast<int>(data.size()),
                                       static_cast<int>(room.size()));
  if (size < 0) return false;
  room = room.subspan(static_cast<std::size_t>(size));
  return true;
}

// The output serves as the window, so a frame cannot ask for memory.
bool unpack_zstd(std::string_view data, UnpackRoom& room) {
  const std::size_t size = ZSTD_decompress(room.data(), room.size(), data.data(), data.size());
  if (ZSTD_isError(size) != 0) return false;
  room = room.subspan(size);
  return true;
}

bool unpack_any(Compression compression, std::string_view data, UnpackRoom& room) {
  switch (compression) {
    case Compression::kNone:
      return unpack_plain(data, room);
    case Compression::kGzip:
      return unpack_gzip(data, room);
    case Compression::kSnappy:
      return unpack_snappy(data, room);
    case Compression::kLz4:
      return unpack_lz4(data, room);
    case Compression::kZstd:
      return unpack_zstd(data, room);
  }
  return false;
}

}  // namespace

std::optional<std::string> decompress(Compression compression, std::string_view data,
                                      std::size_t most) {
  if (data.size() > INT_MAX || most > INT_MAX) return std::nullopt;  // The libraries count in int.
  std::string plain(most, '\0');
  UnpackRoom room(plain);
  if (!unpack_any(compression, data, room)) return std::nullopt;
  plain.resize(most - room.size());
  return plain;
}

}  // namespace coney::stream_protocol
