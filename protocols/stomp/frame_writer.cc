#include "protocols/stomp/frame_writer.h"

#include "amqp/wire.h"
#include "protocols/stomp/byte_search.h"
#include "protocols/stomp/negotiation.h"

namespace stomp {
namespace {

using amqp::wire::store;
using amqp::wire::store_bytes;

constexpr auto kNeedsEscape = [](auto byte) {
  return (byte == ':') | (byte == '\n') | (byte == '\r') | (byte == '\\');
};

// `most` is the room that `write` needs.
void append_stored(std::string& out, std::size_t most, const auto& write) {
  const std::size_t begin = out.size();
  out.resize(begin + most);
  out.resize(static_cast<std::size_t>(write(&out[begin]) - out.data()));
}

}  // namespace

char* store_escaped(char* to, std::string_view text) {
  if (!has_byte(text, kNeedsEscape)) return store_bytes(to, text);
  for (const char byte : text) {
    if (kNeedsEscape(byte) != 0) *to++ = '\\';
    *to++ = byte == ':' ? 'c' : byte == '\n' ? 'n' : byte == '\r' ? 'r' : byte;
  }
  return to;
}

char* store_header(char* to, std::string_view name, std::string_view value) {
  constexpr auto kIsNul = [](auto byte) { return byte == '\0'; };
  constexpr auto kIsSpecial = [](auto byte) { return kNeedsEscape(byte) | (byte == '\0'); };
  if (name.empty()) return to;
  if (!has_byte(name, kIsSpecial) && !has_byte(value, kIsSpecial)) [[likely]]
    return store(store_bytes(store(store_bytes(to, name), ':'), value), '\n');
  if (has_byte(name, kIsNul) || has_byte(value, kIsNul)) return to;
  return store(store_escaped(store(store_escaped(to, name), ':'), value), '\n');
}

char* store_end_of_headers(char* to, std::size_t body_size) {
  if (body_size != 0)
    to = store(store_bytes(store_bytes(to, "content-length:"), Digits(body_size).text()), '\n');
  return store(to, '\n');
}

void append_escaped(std::string& out, std::string_view text) {
  append_stored(out, 2 * text.size(), [=](char* to) { return store_escaped(to, text); });
}

void append_header(std::string& out, std::string_view name, std::string_view value) {
  append_stored(out, 2 * (name.size() + value.size() + 1),
                [=](char* to) { return store_header(to, name, value); });
}

void end_headers(std::string& out, std::size_t body_size) {
  constexpr std::size_t kMost = 40;
  append_stored(out, kMost, [=](char* to) { return store_end_of_headers(to, body_size); });
}

std::string encode_frame(std::string_view command, const std::vector<Header>& headers,
                         std::string_view body) {
  std::string out(command);
  out += '\n';
  for (const Header& header : headers) append_header(out, header.name, header.value);
  end_headers(out, body.size());
  out.append(body).append(kFrameEnd);
  return out;
}

std::string encode_error(const Error& error, const std::vector<Header>& further) {
  std::vector<Header> headers{
      {"message", error.message}, {"content-type", "text/plain"}, {"version", kVersions}};
  headers.insert(headers.end(), further.begin(), further.end());
  return encode_frame("ERROR", headers, error.detail);
}

}  // namespace stomp
