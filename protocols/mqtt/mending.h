#pragma once
// Corrects the slips in a packet that RabbitMQ serves and the standard forbids. It leaves a valid
// packet's meaning as it is, and the result may still be malformed.

#include <string>

#include "protocols/mqtt/packet.h"

namespace mqtt {

struct Tolerance {
  bool dots = false;   // A dot may stand beside a wildcard, in place of a slash.
  bool slips = false;  // Stray flags, the packet id 0, and forbidden bytes, which become %XX.
};

struct Mended {
  std::uint8_t first = 0;
  std::string body{};
  bool had_no_id = false;  // The packet id was 0, and is now 1.

  Packet packet() const { return {first, body}; }
};

// A CONNECT names its own version.
Mended mend(const Packet& packet, Version version, Tolerance tolerance);

}  // namespace mqtt
