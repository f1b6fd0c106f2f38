#pragma once
// The client's end of a connection to SmallBroker. No method blocks, except await_any().

#include <span>
#include <string>
#include <string_view>
#include <utility>

#include "broker/base/transport/file_descriptor.h"

namespace coney::fuzz {

class Peer {
 public:
  explicit Peer(FileDescriptor socket) : socket_(std::move(socket)) {}

  // Returns false if the broker has to read first. A closed connection drops the piece.
  bool send(std::string_view piece);
  bool has_unread_output() const;
  void end_output();

  // Collects what the broker has sent, and returns whether there was anything.
  bool read();
  std::string_view received() const { return received_; }
  // Returns the part of received() that no earlier call has returned. It holds until read().
  std::string_view take_news();
  void forget_received() {
    received_.clear();
    taken_ = 0;
  }
  // The broker has ended its side.
  bool has_ended() const { return has_ended_; }

  // Waits until one of the peers can read, or until `writer`, which may be null, can send.
  static void await_any(std::span<Peer* const> peers, const Peer* writer = nullptr);

 private:
  FileDescriptor socket_;
  std::string received_;
  std::size_t taken_ = 0;
  bool has_ended_ = false;
};

}  // namespace coney::fuzz
