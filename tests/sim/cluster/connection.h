#pragma once
// A client's socket, and the waiting on it, for a simulated thread. Each protocol derives from it.
// The methods that wait throw Closed when the connection has ended.

#include <functional>
#include <memory>
#include <string>
#include <string_view>

#include "tests/sim/cluster/session.h"

namespace coney::sim::cluster {

class Connection {
 public:
  Connection(const Connection&) = delete;
  Connection& operator=(const Connection&) = delete;
  // Closes the socket without a word.
  virtual ~Connection();

  Node& node() const { return node_; }
  // Waits until the deadline, or until `is_done` holds. Returns whether it does.
  bool serve(Time deadline, const std::function<bool()>& is_done = {});
  // What the client sends from now on takes so much longer to reach the node.
  void delay_output(Time delay);
  // The last moment at which the node had a reason not to answer.
  virtual Time excused_until() const { return node_.stalled.last_held(); }

 protected:
  Connection(Node& node, std::uint16_t port);

  // The derived constructor calls this before it waits.
  void add_proxy_header();
  // Checks that the node answers in time (guarantee 6).
  void await(std::string_view request, const std::function<bool()>& is_answered);
  // Sends the output and the end of the stream. The node's answers still arrive.
  void end_output();
  [[noreturn]] void end(Closed closed);

 private:
  virtual std::string& output() = 0;
  virtual void add_input(std::string_view bytes) = 0;
  // Handles the next frame. Returns false if no whole frame has come.
  virtual bool take_frame() = 0;

  void flush();
  bool receive();

  Node& node_;
  const int fd_;
  const std::shared_ptr<os::Descriptor> stream_;
};

}  // namespace coney::sim::cluster
