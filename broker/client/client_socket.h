#pragma once
// The socket of a client with its output, its counters and the times of its last traffic. A call
// that returns kWantRead or kWantWrite has asked the event loop for that event, unless it says
// otherwise. Used on the connection's shard.

#include <chrono>
#include <memory>
#include <span>

#include "broker/base/transport/transport.h"
#include "broker/client/output_buffer.h"
#include "broker/model/stats/stats_event.h"
#include "broker/shard/socket_handler.h"

namespace coney {

class ClientSocket {
 public:
  using Time = std::chrono::steady_clock::time_point;

  explicit ClientSocket(std::unique_ptr<Transport> transport) : transport_(std::move(transport)) {}

  const Transport& transport() const { return *transport_; }
  // Replaces the watch of an earlier event loop.
  void watch_with(std::unique_ptr<SocketWatch> watch);
  // For another connection, which also takes over the counters. Nothing else may be called then.
  std::unique_ptr<Transport> give_up() {
    watch_.reset();
    return std::move(transport_);
  }
  void count_on_from(const ConnectionCounters& counters) { counters_ = counters; }
  void wait_readable() { watch_->wait_readable(); }

  IoResult handshake() { return awaiting(transport_->handshake()); }
  IoResult read(std::span<char> into, Time now);
  // See Transport::tick().
  IoResult tick(std::chrono::milliseconds listened) { return transport_->tick(listened); }

  OutputBuffer& output() { return output_; }
  // Writes as much of the output as the socket takes. It does not wait for kWantRead.
  IoResult write(Time now);
  // The socket takes no more until it becomes writable.
  bool is_full() const { return is_full_; }
  void became_writable() { is_full_ = false; }
  // Ends the broker's side of the stream.
  void shut_down() { transport_->shut_down(); }

  const ConnectionCounters& counters() const { return counters_; }
  Time last_read() const { return last_read_; }
  Time last_write() const { return last_write_; }
  // For the times in which the broker did not listen, or has something to send.
  void count_as_read(Time now) { last_read_ = now; }
  void count_as_written(Time now) { last_write_ = now; }

 private:
  IoResult awaiting(IoResult result);

  std::unique_ptr<Transport> transport_;
  std::unique_ptr<SocketWatch> watch_;  // Is destroyed before the socket is closed.
  OutputBuffer output_;
  bool is_full_ = false;
  ConnectionCounters counters_;
  Time last_read_{}, last_write_{};
};

}  // namespace coney
