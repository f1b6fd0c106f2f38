// Puts the numbered messages from the connections of a SpreadLane back into their order. Each
// connection has ascending numbers. Any thread.
#pragma once

#include <chrono>
#include <cstdint>
#include <deque>
#include <functional>
#include <mutex>
#include <optional>
#include <string>
#include <vector>

#include "persistence/groups/payload.h"

namespace coney {

class LaneReceiver {
 public:
  using Time = std::chrono::steady_clock::time_point;
  using Number = std::uint32_t;  // It precedes each message, and wraps around.
  static constexpr std::size_t kMostAhead = std::size_t{1} << 20;  // Bytes of one connection.

  // The functions are called one at a time, and must not use this object. `resume` gets a
  // connection that is no longer full.
  LaneReceiver(std::size_t connections, std::function<void(Payload)> deliver,
               std::function<void(std::size_t)> resume)
      : deliver_(std::move(deliver)), resume_(std::move(resume)), connections_(connections) {}

  // Messages wait for the first call. A message that comes after `until` makes the lane fail: this
  // process has stood still then, and the stale message would pass for a recent heartbeat.
  void deliver_until(Time until);
  void receive(std::size_t connection, Payload numbered, Time now);
  // The connection is so far ahead of the others that it should not be read.
  bool is_full(std::size_t connection) const;

  // Nothing is delivered after this call.
  void fail(const std::string& reason);
  // The first reason; empty if the lane works.
  std::string failure() const;

 private:
  struct Connection {
    std::deque<Payload> waiting;
    std::size_t bytes = 0;
  };
  bool deliver_from(std::size_t connection);
  void deliver_all();

  const std::function<void(Payload)> deliver_;
  const std::function<void(std::size_t)> resume_;
  mutable std::mutex mutex_;  // It guards the rest.
  std::vector<Connection> connections_;
  std::optional<Time> until_;
  Number next_ = 0;
  std::string failure_;
};

}  // namespace coney
