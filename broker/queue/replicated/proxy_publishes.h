#pragma once
// Remembers the publisher of each message that a proxy has sent to the leader, and passes the
// leader's answer on to that publisher. Used on the queue's shard.

#include <optional>
#include <variant>
#include <vector>

#include "broker/base/fifo.h"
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
  void answered(Sequence sequence, bool stored, QueueRefusal refusal = QueueRefusal::kUnavailable);
  // Sends the confirms that were gathered during the turn.
  void send_confirms();
  // Answers all outstanding publishes.
  void queue_deleted();

 private:
  Queue& proxy_;
  LeaderSession& session_;
  // One element for each sequence, starting at the oldest unanswered one. Nullopt means answered.
  Fifo<std::optional<Publisher>> publishers_;
  Sequence first_ = 0;
  std::vector<ConfirmMail> confirms_;
};

}  // namespace coney
