#pragma once
// Writes frames as the client of a WebSocket does, and reads those of the server.

#include <cstdint>
#include <ostream>
#include <string>
#include <string_view>
#include <vector>

#include "protocols/websocket/frame.h"

namespace coney::test {

// First bytes of frames.
inline constexpr std::uint8_t kText = 0x81, kBinary = 0x82, kClose = 0x88, kPing = 0x89,
                              kPong = 0x8A;
inline constexpr std::uint8_t kTextBegins = 0x01, kBinaryBegins = 0x02, kGoesOn = 0x00,
                              kEnds = 0x80;

inline std::string client_frame(std::uint8_t first_byte, std::string_view payload) {
  constexpr std::string_view kMask = "\x37\xFA\x21\x3D";
  std::string frame;
  websocket::append_header(frame, websocket::Opcode::kContinuation, first_byte, payload.size());
  frame[1] = static_cast<char>(frame[1] | '\x80');
  frame += kMask;
  for (std::size_t at = 0; at != payload.size(); ++at)
    frame += static_cast<char>(payload[at] ^ kMask[at % 4]);
  return frame;
}

struct ServerFrame {
  std::uint8_t first_byte;
  std::string payload;

  bool operator==(const ServerFrame&) const = default;
  friend std::ostream& operator<<(std::ostream& out, const ServerFrame& frame) {
    return out << unsigned{frame.first_byte} << ' ' << frame.payload.substr(0, 80);
  }
};

// REQUIRES: `wire` has whole frames.
inline std::vector<ServerFrame> server_frames(std::string_view wire) {
  const auto take = [&wire](std::size_t bytes) {
    std::size_t number = 0;
    for (; bytes != 0; --bytes, wire.remove_prefix(1))
      number = number << 8U | static_cast<std::uint8_t>(wire.at(0));
    return number;
  };
  std::vector<ServerFrame> frames;
  while (!wire.empty()) {
    const auto first_byte = static_cast<std::uint8_t>(take(1));
    std::size_t size = take(1);
    if (size >= 126) size = take(size == 126 ? 2 : 8);
    frames.push_back({first_byte, std::string(wire.substr(0, size))});
    wire = wire.substr(size);
  }
  return frames;
}

inline std::string upgrade_request(std::string_view fields = "", std::string_view target = "/ws") {
  return "GET " + std::string(target) +
         " HTTP/1.1\r\nHost: a\r\nConnection: keep-alive, Upgrade\r\nUpgrade: WebSocket\r\n"
         "Sec-WebSocket-Version: 13\r\nSec-WebSocket-Key: dGhlIHNhbXBsZSBub25jZQ==\r\n" +
         std::string(fields) + "\r\n";
}

}  // namespace coney::test
