#pragma once
// What a leader has sent to one member and has no answer for. Pure.

#include <cstddef>
#include <cstdint>
#include <vector>

#include "broker/replication/raft_types.h"

namespace coney {

struct SendWindow {
  struct Message {
    RaftIndex last = 0;
    std::size_t bytes = 0;
  };

  // The engine takes entries for sent that have not fitted into the window.
  bool withholds() const { return wanted > sent; }

  void add(const Message& message) {
    unanswered.push_back(message);
    bytes += message.bytes;
    sent = message.last;
  }
  void acknowledge(RaftIndex match) {
    auto end = unanswered.begin();
    for (; end != unanswered.end() && end->last <= match; ++end) bytes -= end->bytes;
    unanswered.erase(unanswered.begin(), end);
  }

  RaftIndex sent = 0;    // The last entry that the member has or was sent.
  RaftIndex wanted = 0;  // The last entry that the engine has asked to send.
  std::vector<Message> unanswered;
  std::size_t bytes = 0;
  std::uint64_t large_snapshot_at = 0;  // When it was sent, in milliseconds; 0 if none was.
};

}  // namespace coney
