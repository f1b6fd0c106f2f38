#pragma once
// A proxy's session with the leader of a replicated queue. It remembers the clients' unanswered
// requests and the consumers' unsettled messages, so that a change of leader loses, duplicates and
// reorders nothing. Pure; owned by the queue's shard.

#include <map>
#include <optional>
#include <span>
#include <utility>
#include <vector>

#include "broker/base/fifo.h"
#include "broker/replication/held_messages.h"
#include "broker/replication/pending_flushes.h"
#include "broker/replication/proxy_messages.h"

namespace coney {

// The clients of a proxy. LeaderSession calls them from inside its methods, so they must not call
// back, except for settle().
class SessionClients {
 public:
  virtual ~SessionClients() = default;
  // Called once for each publish.
  virtual void answered(Sequence sequence, bool stored) = 0;
  // Takes the place of answered() for a publish that the leader's disk had no room for.
  virtual void lacked_disk(Sequence sequence) { answered(sequence, false); }
  // Also called for a call that was forgotten or already answered.
  virtual void call_answered(Sequence /*number*/, const Payload& /*answer*/) {}
  // Called once for each flush. `is_whole` means that no message was lost before it was settled.
  virtual void flushed(Sequence /*number*/, bool /*is_whole*/) {}
  virtual void deliver(const DeliveryNotice& delivery) = 0;
  // The queue has given a delivered message to another consumer.
  virtual void lost(QueuePosition position) = 0;
  virtual void cancelled(ProxyConsumer /*consumer*/) {}
  virtual void told(const StatisticsNotice& /*statistics*/) {}
  virtual void notified(const ConsumerNotice& /*notice*/) {}
  // Returns the consumers to report to the next leader.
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
  // The call's answer is no longer needed, so the call is not resent.
  void forget_call(Sequence number) { calls_.erase(number); }
  // Credit is not resent, because the next leader does not know the earlier deliveries.
  void give_credit(const CreditRequest& credit) { send(credit); }
  // Holds a message that came in the answer to a call, and has to be settled.
  void take(QueuePosition position, ProxyConsumer consumer = 0) { held_.add(position, consumer); }
  // A reader of a stream may go on at this offset, so no later message may get a lower one.
  void note_end(QueuePosition end) {
    if (end > latest_.position) latest_ = {end - 1, UINT32_MAX};
  }
  // Ignores messages that were not delivered through this proxy, or that were lost. See
  // SettleRequest for the flags; `may_wait` has no effect while a flush is pending.
  void settle(QueuePosition first, std::uint64_t count, Settlement how, bool more = false,
              bool may_wait = false);
  void settle_annotated(QueuePosition position, Settlement how, Payload annotations);

  // Settles all messages that a consumer holds.
  void settle_all(ProxyConsumer consumer, Settlement how);

  void receive(NodeNumber from, const LeaderMessage& message);
  // The link to the node has ended, so messages in flight may be lost.
  void disconnected(NodeNumber node);

  // Returns the messages for the leader. There are none while no leader is known.
  std::vector<ProxyMessage> take_messages() { return std::exchange(messages_, {}); }
  bool has_messages() const { return !messages_.empty(); }
  // What the next leader would be told.
  AttachRequest attach_request() const;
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
  void receive(const CancelNotice& notice) { clients_.cancelled(notice.consumer); }
  void receive(const StatisticsNotice& notice) { clients_.told(notice); }
  void receive(const ConsumerNotice& notice) { clients_.notified(notice); }
  void take_answer(Sequence sequence, const PublishedNotice& answer);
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
  NodeNumber leader_{};  // 0 if the leader is unknown or has no link.
  RaftTerm term_ = 0;
  Sequence next_ = 1;
  Fifo<Publish> publishes_;  // All publishes from the first unanswered one on.
  std::size_t bytes_ = 0;    // The size of the unanswered publishes.
  std::map<Sequence, Payload> calls_;
  Sequence last_call_ = 0;
  Fifo<SettleRequest> settlements_;  // Not committed yet.
  Sequence next_settlement_ = 1;
  std::uint64_t committed_settlements_ = 0;
  PendingFlushes flushes_;
  HeldMessages held_;
  HeldMessage latest_;  // See AttachRequest.
  std::vector<ProxyMessage> messages_;
};

}  // namespace coney
