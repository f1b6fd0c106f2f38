#pragma once
// What clients know of the messages that they gave to a cluster's queues and got from them, in
// little room, so that a run may have hundreds of millions of them.
//
// A session is what one connection publishes to one queue; its messages are numbered from 1 on, as
// their confirms. No I/O, no clock: the order of the calls is the time. What must not have happened
// becomes a fault.

#include <cstdint>
#include <string>
#include <unordered_map>
#include <vector>

#include "tests/crash/cluster/ranges.h"

namespace coney::crash {

enum class QueueNumber : std::uint32_t {};
enum class SessionNumber : std::uint32_t {};

class ClusterLedger {
 public:
  // Of one consumer's connection: which message of each session came last without the mark. Given
  // while the queue can have had no other consumer: what never reached one is given to the next as
  // if it was new.
  using Order = std::unordered_map<std::uint32_t, std::uint64_t>;

  SessionNumber begin(QueueNumber queue);
  std::uint64_t published(SessionNumber session);  // the message's number
  void confirmed(SessionNumber session, std::uint64_t first, std::uint64_t last);
  // Each message may come without the mark `redelivered` once, and those that do so in the order in
  // which they were published. With the mark it may come as often as it likes.
  void delivered(QueueNumber queue, SessionNumber session, std::uint64_t number, bool redelivered,
                 Order* order);

  // Messages of the session that have not come yet, confirmed or not.
  std::uint64_t waiting(SessionNumber session) const;
  std::uint64_t confirmed_count() const { return confirmed_; }
  std::uint64_t again_count() const { return again_; }

  // From here on all that is confirmed now is due; all_came() is true once it was delivered.
  void all_is_due();
  bool all_came();
  // Another number than before: all_came() has seen some of them come.
  std::uint64_t came_up_to() const { return came_up_to_; }
  // What all_came() waits for becomes faults.
  void rest_is_lost();

  void fault(std::string text) { faults_.push_back(std::move(text)); }
  const std::vector<std::string>& faults() const { return faults_; }

 private:
  struct Session {
    QueueNumber queue{};
    std::uint64_t published = 0;
    Ranges confirmed, came, came_unmarked;
  };
  struct Due {
    std::uint32_t session = 0;
    Ranges messages;
  };

  std::vector<Session> sessions_;
  std::vector<Due> due_;
  std::vector<std::string> faults_;
  std::uint64_t confirmed_ = 0, again_ = 0, came_up_to_ = 0;
};

}  // namespace coney::crash
