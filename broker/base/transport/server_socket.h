#pragma once
// Connects to a server, and waits for it, up to a deadline. For threads that
// may block. Only the name look-up can take longer, as long as the system's resolver allows.

#include <poll.h>
#include <sys/socket.h>

#include <chrono>
#include <cstdint>
#include <string>

#include "broker/base/transport/file_descriptor.h"
#include "broker/base/transport/setup_error.h"
#include "broker/base/transport/transport.h"

namespace coney {

using Deadline = std::chrono::steady_clock::time_point;

// Tries the host's addresses in turn. The socket does not block.
SetupResult<FileDescriptor> connect_to_server(const std::string& host, std::uint16_t port,
                                              Deadline deadline, int type = SOCK_STREAM);

// Waits for poll()'s `events`, or for an error. Returns false at the deadline.
bool wait_for_socket(int socket, short events, Deadline deadline);

// Repeats a step of the transport until it no longer asks to wait.
template <typename Step>
IoResult complete(Transport& transport, Deadline deadline, const Step& step) {
  for (;;) {
    if (Deadline::clock::now() >= deadline) return {IoStatus::kError, 0, "no answer in time"};
    IoResult result = step();
    const bool reads = result.status == IoStatus::kWantRead;
    if (!reads && result.status != IoStatus::kWantWrite) return result;
    wait_for_socket(transport.fd(), reads ? POLLIN : POLLOUT, deadline);
  }
}

inline SetupError error_of(const IoResult& result) {
  return {result.error.empty() ? "the server has closed the connection" : result.error};
}

}  // namespace coney
