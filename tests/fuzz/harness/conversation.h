#pragma once
// The clients of one input. If the input mentions the queue "far", a neighbour consumes that queue
// in the same vhost, and is served whenever the clients wait.

#include <cstddef>
#include <deque>
#include <functional>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "tests/fuzz/harness/dialect.h"
#include "tests/fuzz/harness/neighbour.h"

namespace coney::fuzz {

inline constexpr std::size_t kLargePiece = 4096;

class Conversation {
 public:
  struct Manner {
    Port port{};
    std::size_t shard = 0;  // Of the first client. Further clients alternate.
    std::size_t piece_size = 0;
    std::size_t pieces = 0;  // That have this size.
    bool has_neighbour = false;
  };

  Conversation(SmallBroker& broker, const Manner& manner);

  // Opens a connection, which send() uses from now on. The peer lives as long as the conversation.
  Peer& connect();
  // Sends a login in one piece. REQUIRES: nothing of the script has been sent yet.
  void send_login(std::string_view bytes);
  // The bytes leave with the next call of any other method.
  void send(std::string_view bytes) { unsent_ += bytes; }
  // Sends the frames, and pauses behind each heartbeat.
  void send(const Script& script, std::string_view heartbeat);
  // Returns when the broker has nothing more to do. Only the first few calls wait.
  void pause();
  // Reads until `is_done` returns true, or until the broker has ended the newest connection.
  void await(const std::function<bool()>& is_done);
  // Ends the output of all clients, and reads until the broker has ended their connections.
  void hang_up();

 private:
  void flush();
  bool read();

  SmallBroker& broker_;
  Manner manner_;
  std::optional<Neighbour> neighbour_;
  std::deque<Peer> clients_;
  std::vector<Peer*> peers_;  // The neighbour and the clients.
  std::string unsent_;
  unsigned pauses_ = 0;
};

}  // namespace coney::fuzz
