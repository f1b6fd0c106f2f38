#include "mgmt-ui/features/messages/browse/unpacked_body.h"

#define ZLIB_CONST
#include <zlib.h>

#include <algorithm>
#include <cctype>
#include <memory>

#include "broker/model/message/message_draft.h"

namespace coney::management {
namespace {

struct DeflateFormat {
  std::string_view name;
  int window_bits;  // inflateInit2() selects the format by this number.
};

std::string compression_labels(const Message& message) {
  const amqp::PropertyList properties = property_list_of(message);
  std::string labels(properties.content_encoding.value_or(""));
  const amqp::Value header = header_in(properties.headers.value_or(""), "compression");
  if (const std::string* text = header.as_string()) labels += " " + *text;
  for (char& each : labels) each = static_cast<char>(std::tolower(static_cast<std::uint8_t>(each)));
  return labels;
}

std::optional<DeflateFormat> deflate_format_of(const Message& message) {
  const std::string_view body = message.body();
  if (body.size() < 2) return std::nullopt;
  if (body.starts_with("\x1f\x8b\x08")) return DeflateFormat{"gzip", MAX_WBITS + 16};
  const std::string labels = compression_labels(message);
  const auto says = [&labels](const char* word) { return labels.contains(word); };
  const std::uint16_t head = amqp::Decoder(body).u16();
  const bool has_zlib_header = (head & 0x8f00) == 0x0800 && head % 31 == 0;  // RFC 1950, 2.2
  if (has_zlib_header && (says("gzip") || says("zlib") || says("deflate")))
    return DeflateFormat{"zlib", MAX_WBITS};
  if (says("deflate")) return DeflateFormat{"deflate", -MAX_WBITS};
  return std::nullopt;
}

// Stops one byte behind the limit, because only that byte shows that there is more.
UnpackedBody::End inflate_up_to(z_stream& stream, std::size_t most, std::string& bytes) {
  constexpr std::size_t kPiece = 4096;
  for (;;) {
    const std::size_t size = bytes.size();
    bytes.resize(std::min(most + 1, size + kPiece));
    stream.next_out = reinterpret_cast<Bytef*>(bytes.data() + size);
    stream.avail_out = static_cast<uInt>(bytes.size() - size);
    int result = inflate(&stream, Z_NO_FLUSH);
    bytes.resize(bytes.size() - stream.avail_out);
    if (bytes.size() > most) return UnpackedBody::End::kLimit;
    if (result == Z_STREAM_END && stream.avail_in == 0) return UnpackedBody::End::kWhole;
    if (result == Z_STREAM_END) result = inflateReset(&stream);  // Another member follows.
    if (result != Z_OK) return UnpackedBody::End::kDamage;
  }
}

}  // namespace

std::optional<UnpackedBody> unpack_body(const Message& message, std::size_t most) {
  const auto format = deflate_format_of(message);
  z_stream stream{};
  if (!format || inflateInit2(&stream, format->window_bits) != Z_OK) return std::nullopt;
  const std::unique_ptr<z_stream, decltype(&inflateEnd)> owner(&stream, inflateEnd);
  // Empty blocks take time and yield nothing, so the input has a limit too.
  const std::string_view input = message.body().substr(0, 2 * most + 4096);
  stream.next_in = reinterpret_cast<const Bytef*>(input.data());
  stream.avail_in = static_cast<uInt>(input.size());
  UnpackedBody body{format->name};
  body.end = inflate_up_to(stream, most, body.bytes);
  if (stream.avail_in == 0 && input.size() < message.body().size())
    body.end = UnpackedBody::End::kLimit;
  if (body.bytes.size() > most) body.bytes.resize(most);
  return body;
}

}  // namespace coney::management
