#pragma once
// A session of AMQP 1.0 and its links, as the HTTP API lists them. Plain values.

#include <cstdint>
#include <string>
#include <vector>

namespace coney {

struct LinkState {
  std::uint32_t handle = 0;
  std::string name{};
  std::string address{};         // Is empty for an anonymous sender.
  std::string queue{};           // Of an outgoing link.
  std::string filters{};         // The same; an encoded map of AMQP 1.0, or empty.
  std::uint8_t settle_mode = 0;  // The sender's, as on the wire.
  std::uint32_t delivery_count = 0;
  std::uint32_t credit = 0;
  std::uint64_t max_message_size = 0;  // 0 is no limit.
  std::uint64_t unconfirmed = 0;       // Of an incoming link.
  std::uint32_t consumer = 0;          // The ConsumerNumber of an outgoing link that has one.
  bool has_timed_out = false;          // The consumer timeout has taken a delivery from it.
  bool operator==(const LinkState&) const = default;
};

struct SessionState {
  std::uint16_t channel_number = 0;  // As on the wire. The ChannelId has the next number.
  std::uint32_t handle_max = 0;
  std::uint32_t next_incoming_id = 0, incoming_window = 0, next_outgoing_id = 0;
  std::uint32_t remote_incoming_window = 0, remote_outgoing_window = 0;
  std::uint64_t outgoing_unsettled = 0;
  std::vector<LinkState> incoming{}, outgoing{};
  bool operator==(const SessionState&) const = default;
};

}  // namespace coney
