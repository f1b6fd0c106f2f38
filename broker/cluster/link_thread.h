// A thread that encrypts, sends and receives for one connection of each SpreadLane. A lane is known
// by its receiver. Any thread may call the methods.
#pragma once

#include <boost/asio/io_context.hpp>
#include <boost/asio/steady_timer.hpp>
#include <memory>
#include <mutex>
#include <thread>
#include <vector>

#include "broker/cluster/lane_receiver.h"
#include "broker/cluster/link.h"

namespace coney {

class LinkThread final : private LinkOwner {
 public:
  using Receiver = std::shared_ptr<LaneReceiver>;

  // It serves the connections with this index.
  explicit LinkThread(std::size_t index);
  ~LinkThread() override { stop(); }
  void stop();

  // Returns false if the link has closed instead. REQUIRES: link->may_move()
  bool adopt(const Receiver& lane, const std::shared_ptr<Link>& link);
  // Closes the connections of failed lanes, and reads on where there is room again.
  void review();

  // Returns true if write() has to follow.
  bool add(const Receiver& lane, std::vector<Parcel> messages);
  // With `may_write_here`, the caller does the work if this thread is idle.
  void write(bool may_write_here);

 private:
  struct Connection {
    Receiver lane;
    std::shared_ptr<Link> link;
  };

  bool admits_old_handshake(const LinkGreeting& /*greeting*/) override { return false; }
  bool link_opened(const std::shared_ptr<Link>& /*link*/) override { return false; }
  void link_closed(Link& link, const std::string& reason) override;
  void link_received(Link& link, Payload message) override;
  bool link_may_read(Link& link) override { return !find(link)->lane->is_full(index_); }

  std::vector<Connection>::iterator find(const Link& link);
  void hand_out();
  void tick_later();

  const std::size_t index_;
  boost::asio::io_context loop_{1};
  // These are guarded by loop_mutex().
  boost::asio::steady_timer timer_{loop_};
  std::vector<Connection> connections_;
  bool runs_ = true;

  std::mutex mutex_;
  std::vector<std::pair<Receiver, std::vector<Parcel>>> outgoing_;  // guarded by mutex_
  std::thread thread_;
};

}  // namespace coney
