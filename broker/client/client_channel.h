#pragma once
// One channel of a connection, whatever its protocol: a scope with a router for what the client
// publishes, subscriptions for what it receives, and a transaction over both. A protocol without
// channels has one. The protocol derives from it, calls these parts for the client's requests, and
// implements ChannelOutput. Declarations need no part; see queue_requests.h and
// exchange_requests.h. Lives in the ChannelTable, and is used only on the connection's shard.

#include <functional>
#include <vector>

#include "broker/client/channel_output.h"
#include "broker/client/channel_stats.h"
#include "broker/client/client_scope.h"
#include "broker/client/direct_reply_consumer.h"
#include "broker/client/router.h"
#include "broker/client/subscriptions.h"
#include "broker/client/transaction.h"
#include "broker/client/uncommitted.h"

namespace coney {

class ClientChannel : protected ChannelOutput {
 public:
  // Gives back to the queues what the channel has, and sends the client nothing.
  virtual ~ClientChannel() { release_parts(nullptr); }

  ChannelNumber number() const { return scope_.channel(); }
  ClientScope& scope() { return scope_; }
  Router& router() { return router_; }
  Subscriptions& subscriptions() { return subscriptions_; }
  Transaction& transaction() { return transaction_; }

  // A message of the client has begun and is not complete.
  virtual bool receives_content() const = 0;

  // Returns true if the protocol has made the error the answer to the present request. The channel
  // and the connection then stay open.
  virtual bool answers_with(const ProtocolError& /*error*/) { return false; }

  // Sends the messages and the acknowledgements that consecutive requests have collected.
  virtual void end_batch() {
    end_publishing();
    subscriptions_.settlements().end_batch();
  }
  void end_publishing() {
    router_.end_batch();
    confirm_later();
  }

  // ---- confirms ----
  // Queues have answered.
  void confirm(const ConfirmMail& mail);
  // Has to follow publishing. The confirms that are due are sent at the end of the turn.
  void confirm_later() {
    if (router_.has_confirms()) flush_later();
  }
  // Has flush() called at the end of the turn.
  void flush_later() {
    if (!flush_marked_) mark_for_flush();
  }
  void flush();

  // ---- for the connection ----
  // The login backend is asked again before the next use.
  void forget_grants();
  // The user has a new token.
  void rights_changed();
  // Returns the tick before which it need not be called again.
  TickCount enforce_timeouts(TickCount now);
  // Appends what the statistics have not been told yet.
  void report(std::vector<StatsEvent>& events);

  // ---- the end ----
  // The client is about to be told that the channel is closed.
  void set_closing();
  bool closing() const { return scope_.closing(); }
  // Cancels the consumers and requeues their messages. `then` may be null, and runs when
  // auto-delete queues are gone.
  void release(std::function<void()> then);

 protected:
  ClientChannel(ClientConnection& connection, ChannelNumber number) : scope_(connection, number) {}

  ChannelStats& stats() { return stats_; }

  // Drops the part of a message that has arrived.
  virtual void forget_content() = 0;
  // Follows the confirms of a flush(). No queue is on the stack then.
  virtual void on_flush() {}
  // Is called about once a second.
  virtual void on_tick() {}
  // Appends statistics that only this protocol has.
  virtual void report_more(std::vector<StatsEvent>& /*events*/) {}
  // Precedes the release. The destructor of a derived class has to call its own override.
  virtual void before_release() {}

 private:
  void mark_for_flush();
  void release_parts(std::function<void()> then);

  ClientScope scope_;
  ChannelStats stats_{scope_};
  bool released_ = false;
  bool flush_marked_ = false;

  Uncommitted uncommitted_;
  DirectReplyConsumer direct_replies_;
  Router router_{scope_, *this, stats_, direct_replies_, uncommitted_};
  Subscriptions subscriptions_{scope_, *this, stats_, direct_replies_, uncommitted_};
  Transaction transaction_{scope_, uncommitted_, subscriptions_.unacked(), router_,
                           subscriptions_.settlements()};
};

}  // namespace coney
