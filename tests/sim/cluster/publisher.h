#pragma once
// Publishes in a session, and enters each message and its confirm in the ledger.

#include <map>

#include "tests/sim/cluster/world.h"

namespace coney::sim::cluster {

class Publisher {
 public:
  // In transactions, commit() takes the place of confirms.
  enum class Mode : std::uint8_t { kConfirmed, kTransactions, kUnconfirmed };

  Publisher(World& world, Session& session, Mode mode = Mode::kConfirmed);
  Publisher(const Publisher&) = delete;
  Publisher& operator=(const Publisher&) = delete;

  // `message` has the properties; its queues and its publisher are filled in.
  MessageId publish(const Route& route, Message message, bool mandatory = true);
  std::size_t unanswered() const { return unanswered_.size(); }
  // Waits until at most so many publishes are unanswered. Once all is calm, that has to happen.
  void await_confirms(std::size_t most = 0);
  void commit();
  void roll_back();

 private:
  void label(Message& message, Outgoing& outgoing);
  void take_confirm(std::uint64_t number, bool includes_earlier, bool is_accepted);

  World& world_;
  Session& session_;
  const std::size_t number_;
  Dice dice_{number_};
  std::map<std::uint64_t, MessageId> unanswered_;
};

inline Route route_to(Queue& queue) {
  return {"", queue.name, {&queue}};
}

}  // namespace coney::sim::cluster
