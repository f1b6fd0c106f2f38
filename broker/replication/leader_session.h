#pragma once
// A node's memory for one replicated queue: what its clients have sent and have no answer for, and
// what its consumers have. With it nothing is lost, doubled or out of order when the lead changes.
// Pure; the shard's that its queue is on.

#include <map>
#include <optional>
#include <span>
#include <utility>
#include <vector>

#include "broker/fifo.h"
#include "broker/replication/held_messages.h"
#include "broker/replication/pending_flushes.h"
#include "broker/replication/proxy_messages.h"

namespace coney {

// The clients of a front. Called from inside its methods: must not call back, but for settle().
class SessionClients {
 public:
  virtual ~SessionClients() = default;
  // Once for each publish.
  virtual void answered(Sequence sequence, bool stored) = 0;
  // Also for a call that was forgotten, or that has had an answer.
  virtual void call_answered(Sequence /*number*/, const Payload& /*answer*/) {}
  // Once for each flush. `is_whole`: none of its messages was lost before it was settled.
  virtual void flushed(Sequence /*number*/, bool /*is_whole*/) {}
  virtual void deliver(const DeliveryNotice& delivery) = 0;
  // Of a delivery: the queue has given it to another.
  virtual void lost(QueuePosition position) = 0;
  virtual void told(const StatisticsNotice& /*statistics*/) {}
  // Those that the next leader is to know.
  virtual std::vector<Payload> consumers() const { return {}; }
};

class LeaderSession {
 public:
  LeaderSession(const ProxyId& self, SessionClients& clients) : self_(self), clients_(clients) {}

  Sequence publish(MessageRef message, const MessageFacts& facts = {});
  Sequence call(Payload call);
  // Waits for the settlements of these messages, which are to follow, and then calls flushed().
  // Returns the number of that call, or nullopt if a message is lost already.
  std::optional<Sequence> flush(std::span<const QueuePosition> positions);
  // Nobody waits for its answer any more.
  void forget_call(Sequence number) { calls_.erase(number); }
  // The next leader knows nothing of what has reached whom.
  void give_credit(const CreditRequest& credit) { send(credit); }
  // The answer to a call has brought a message, which is to be settled.
  void take(QueuePosition position, ProxyConsumer consumer = 0) { held_.add(position, consumer); }
  // Of messages that were delivered here and are not lost; others are passed over.
  void settle(QueuePosition first, std::uint64_t count, Settlement how, bool more = false);

  // All that a consumer has.
  void settle_all(ProxyConsumer consumer, Settlement how);

  void receive(NodeNumber from, const LeaderMessage& message);
  // The link to the node broke: what was on its way may be lost.
  void disconnected(NodeNumber node);

  // To whoever leads, which may be nobody: then there are none.
  std::vector<ProxyMessage> take_messages() { return std::exchange(messages_, {}); }
  bool has_messages() const { return !messages_.empty(); }
  NodeNumber leader() const { return leader_; }
  std::size_t unanswered() const { return publishes_.size(); }
  std::size_t unanswered_bytes() const { return bytes_; }

 private:
  struct Publish {
    MessageRef message;
    MessageFacts facts;
    bool answered = false;
  };

  void receive(const LeadsNotice&) {}
  void receive(const PublishedNotice& answer);
  void receive(const SettleAnswer& answer);
  void receive(const CallAnswer& answer);
  void receive(const DeliveryNotice& delivery);
  void receive(const OwnDeliveryNotice& own);
  void receive(const LostNotice& notice);
  void receive(const StatisticsNotice& notice) { clients_.told(notice); }
  void take_answer(Sequence sequence, bool stored);
  void answer_flushes();
  void attach();
  template <typename Request>
  void send(Request&& request) {
    if (leader_ != NodeNumber{})
      messages_.push_back({self_, term_, std::forward<Request>(request)});
  }
  Sequence answered() const { return next_ - publishes_.size() - 1; }

  ProxyId self_;
  SessionClients& clients_;
  NodeNumber leader_{};  // 0: not known, or no link to it
  RaftTerm term_ = 0;
  Sequence next_ = 1;
  Fifo<Publish> publishes_;  // the last ones, from the first without an answer on
  std::size_t bytes_ = 0;    // of those without one
  std::map<Sequence, Payload> calls_;
  Sequence last_call_ = 0;
  Fifo<SettleRequest> settlements_;  // not committed
  Sequence next_settlement_ = 1;
  std::uint64_t committed_settlements_ = 0;
  PendingFlushes flushes_;
  HeldMessages held_;
  HeldMessage latest_;  // that was delivered
  std::vector<ProxyMessage> messages_;
};

}  // namespace coney
