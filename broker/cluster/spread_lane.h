// Lane::kMessages between two nodes with many shards. It has several connections, each on another
// thread, so that no single thread encrypts all messages. The messages are numbered, and arrive in
// the order of the calls of send(), as over one connection. The lane lives as long as its link.
#pragma once

#include <memory>
#include <mutex>
#include <span>
#include <vector>

#include "broker/cluster/link_thread.h"

namespace coney {

// The number of connections if the smaller node has so many shards; 0 if the lane is not spread.
// This is part of the protocol between nodes.
constexpr std::size_t spread_for(std::uint64_t shards) {
  return shards < 4 ? 0 : std::min<std::size_t>(shards / 2, 16);
}

class SpreadLane {
 public:
  // The lane has one connection on each of the threads, which must outlive it.
  SpreadLane(std::span<const std::unique_ptr<LinkThread>> threads,
             std::function<void(Payload)> deliver);

  // Any thread. See LinkThread::write().
  void send(std::vector<Parcel> messages, bool may_write_here);

  // ---- while the mesh's loop is locked ----
  std::size_t width() const { return threads_.size(); }
  LaneReceiver& receiver() { return *receiver_; }
  // Takes a connection after its handshake. Returns false if the lane has no place for it.
  bool add(const std::shared_ptr<Link>& link);
  // Moves the added connections to their threads. Returns true if each thread has its connection.
  bool complete();
  // Call it with each tick. Returns the reason if the link has to end. That comes one tick late,
  // because the mesh's own connections know better whether the other node's process has ended.
  std::string tick() { return std::exchange(failure_, receiver_->failure()); }
  void close(const std::string& reason);

 private:
  const std::span<const std::unique_ptr<LinkThread>> threads_;
  const LinkThread::Receiver receiver_;
  std::vector<std::shared_ptr<Link>> added_;
  std::vector<bool> has_moved_;
  std::string failure_;

  std::mutex mutex_;  // It guards the rest.
  LaneReceiver::Number next_ = 0;
  std::size_t turn_ = 0, bytes_of_turn_ = 0;
  LaneReceiver::Time turn_began_{};
};

}  // namespace coney
