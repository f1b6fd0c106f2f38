#pragma once
// Remembers who has published each message that a proxy has sent to the leader, and tells them the
// leader's answer. Used on the queue's shard.

#include <optional>
#include <variant>
#include <vector>

#include "broker/fifo.h"
#include "broker/queue/interfaces/queue.h"
#include "broker/replication/leader_session.h"

namespace coney {

class ProxyPublishes {
 public:
  // A dead letter, whose source queue may want to know that it has arrived.
  struct DeadLetter {
    QueueId source;
    QueuePosition position = 0;
  };
  using Publisher = std::variant<PublishId, DeadLetter>;

  ProxyPublishes(Queue& proxy, LeaderSession& session) : proxy_(proxy), session_(session) {}

  void send(MessageRef message, const MessageFacts& facts, const Publisher& publisher);
  void answered(Sequence sequence, bool stored);
  // Confirms are gathered during a turn, and leave with this call.
  void send_confirms();
  // The queue is deleted, and so counts as having taken all messages.
  void confirm_all();

 private:
  Queue& proxy_;
  LeaderSession& session_;
  // One for each sequence from the oldest unanswered one on; nullopt: that one has its answer.
  Fifo<std::optional<Publisher>> publishers_;
  Sequence first_ = 0;
  std::vector<ConfirmMail> confirms_;
};

}  // namespace coney
