#pragma once
// An error as a client of AMQP 1.0 is told it. This is the one place where the errors of the shared
// layer get their conditions. Pure.

#include <string>
#include <string_view>

#include "broker/topology/protocol_error.h"
#include "protocols/amqp10/error.h"

namespace coney {

struct Amqp10Error {
  std::string_view condition;  // One of amqp10::condition.
  std::string description{};
  std::string info{};  // An encoded map, or empty.

  // The result points into this error. Its description is cut, so that a performative with it fits
  // a frame of this size.
  amqp10::Error on_wire(std::uint32_t max_frame_size) const;
};

Amqp10Error to_amqp10_error(const ProtocolError& error);
// For the log and the audit log of the shared layer.
ProtocolError to_connection_error(const Amqp10Error& error);

// As in RabbitMQ, a missing permission ends the session, and other refusals only the link.
inline bool is_missing_permission(const ProtocolError& error) {
  return error.kind == ErrorKind::kNoPermission;
}

// Quotes a client's text in a description: its beginning, and only as UTF-8.
std::string quoted_in_error(std::string_view text);

}  // namespace coney
