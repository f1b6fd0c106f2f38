#pragma once
// Publishing on one channel: checks a message, finds its queues, gives it to them or to the
// transaction, and tracks the confirms. Errors go to the client. Lives in its ClientChannel, and is
// used only on the connection's shard.
//
// A protocol may pass every message to publish(). It is quicker to try finds_known_route() first,
// and to add() the messages, so that those that go the same way travel as one batch.
// ClientChannel::end_batch() has to follow either, before the connection does anything else.

#include <cstdint>
#include <functional>
#include <memory>
#include <span>
#include <string_view>
#include <vector>

#include "broker/client/batch_limits.h"
#include "broker/client/channel_output.h"
#include "broker/client/channel_stats.h"
#include "broker/client/client_scope.h"
#include "broker/client/confirm_tracker.h"
#include "broker/client/direct_reply_consumer.h"
#include "broker/client/envelope.h"
#include "broker/client/uncommitted.h"

namespace coney {

class Router {
 public:
  // The arguments outlive it.
  Router(ClientScope& client, ChannelOutput& output, ChannelStats& stats,
         const DirectReplyConsumer& direct_replies, Uncommitted& uncommitted)
      : client_(client),
        output_(output),
        stats_(stats),
        direct_replies_(direct_replies),
        uncommitted_(uncommitted),
        before_(client.connection().channels().last_sequence()) {}

  // Takes the place of the pseudo-queue's name in reply_to. It is empty without a consumer of
  // direct replies.
  std::string_view reply_address() const { return direct_replies_.address(); }

  // ---- one message with all checks ----
  // Returns the error that publish() would find. See rules/requester.h.
  MaybeError check(const Envelope& envelope);
  // Calls `take_message` if the message passes. If the checks leave questions for a login backend,
  // this has to be called again when they are answered.
  void publish(const Envelope& envelope, const std::function<MessageRef()>& take_message);

  // ---- messages like one that has passed ----
  // Has to precede a message whose exchange or routing key may differ from the last one's.
  void destination_changes() { route_.version = 0; }
  // Routes a message that needs no checks, and returns false for any other.
  bool finds_known_route(const Envelope& envelope) {
    return envelope.is_plain &&
           (route_.version == client_.catalog().version() || route_permitted(envelope));
  }
  // Sends the message by that route, at the latest in end_batch().
  void add(MessageRef&& message, bool mandatory) {
    if (!takes_batches()) [[unlikely]] {
      end_batch();
      return dispatch(std::move(message), mandatory, {});
    }
    const std::size_t body_size = message->body().size();
    batch_for(message->persistent()).add(std::move(message));
    count_added(body_size, 1);
  }
  void end_batch() {
    if (!batch_.empty()) send_batch();
  }

  // The following calls are about the route that finds_known_route() has found last.
  BatchLimit batch_limit() const { return route_.batch_limit; }
  // The route also holds for other messages with this exchange and routing key.
  bool has_lasting_route() const { return route_.version != 0; }
  bool takes_batches() const { return !route_.queues.empty() && !uncommitted_.transactional; }
  // The two halves of add(), for a protocol that adds many messages of one size at once.
  // REQUIRES: takes_batches()
  MessageBatch& batch_for(bool persistent) {
    if (!batch_.empty() && batch_.front()->persistent() != persistent) send_batch();
    return batch_;
  }
  void count_added(std::size_t body_size, std::size_t count) {
    client_.shard().counters().count_messages(protocol_, body_size, count);
    if (route_.batch_limit.is_full(batch_)) send_batch();
  }
  // The counters of an exchange are those of one shard, and grants may end.
  void forget_route() {
    count();
    route_ = {};
    permitted_ = {};
  }

  // ---- runs of the stream protocol ----
  // Sends a StreamRun of so many messages to its stream, without a check. Returns the sequence of
  // its confirm. REQUIRES: confirms().
  PublishSequence publish_run(QueueId stream, MessageRef run, std::uint32_t messages);
  // Has to follow the confirm of each run, so that the statistics count messages.
  void count_confirm_of_run(std::uint32_t messages, bool accepted) {
    further_unconfirmed_ -= messages - 1;
    further_confirmed_ += accepted ? messages - 1 : 0;
  }

  // ---- the messages of a transaction ----
  void publish(Uncommitted::Publish& work);
  // Some queue has not answered yet.
  bool awaits_queues() const { return awaited_ != 0; }
  // Some queue has refused one of them.
  bool has_refusal() const { return has_refusal_; }

  // ---- confirms ----
  // Every message is confirmed from now on. Returns false if that has failed.
  bool select_confirms();
  bool confirms() const { return confirm_mode_; }
  // While this is set, messages get no sequence and no confirm.
  void skip_confirms(bool skips) {
    if (skips != skips_confirms_) end_batch();
    skips_confirms_ = skips;
  }
  // The last sequence that queues answer to. No earlier channel of the connection had it, so a late
  // answer to such a channel is none to this one.
  PublishSequence last_sequence() const { return before_ + confirms_.last() + committed_; }
  // A queue has taken or refused some messages.
  void settle(const ConfirmMail& mail);
  // There is something for send_confirms() to do.
  bool has_confirms() const { return confirm_mode_ && confirms_.pending(); }
  void send_confirms();
  // See ConfirmTracker::shrink().
  void shrink() { confirms_.shrink(); }

  // ---- statistics ----
  void measure(ChannelGauges& gauges) const;
  // Brings ChannelStats up to date.
  void count();

 private:
  using Requesters = std::span<const DirectReplyAddress>;
  // Where the last message went. It holds for that exchange and routing key in this version of the
  // catalog, and not at all in version 0.
  struct Route {
    std::uint64_t version = 0;
    std::vector<QueueId> queues;
    std::shared_ptr<ExchangeCounters> exchange;
    bool has_lasting_queues = false;  // At least two of the queues outlive the broker.
    bool has_absent_queues = false;
    BatchLimit batch_limit;
  };
  // In this version of the catalog, a plain message may go to this exchange.
  struct Permitted {
    std::uint64_t version = 0;
    const Vhost* vhost = nullptr;
    const Exchange* exchange = nullptr;
    bool checks_keys = false;  // Otherwise, any routing key is allowed.
    std::shared_ptr<ExchangeCounters> counters;
  };

  bool is_permitted(const Envelope& envelope);
  bool route_permitted(const Envelope& envelope);
  void send_batch();
  MaybeError check(const Envelope& envelope, const Exchange* exchange,
                   std::vector<std::string_view>& keys);
  bool find_queues(const Vhost& vhost, const Exchange& exchange,
                   std::span<const std::string_view> keys, const Envelope& envelope);
  MessageRef with_expiry_time(MessageRef message, std::string_view expiration);
  void take_route(const std::shared_ptr<ExchangeCounters>& exchange);
  void dispatch(MessageRef&& message, bool mandatory, Requesters requesters);
  void send(MessageBatch&& messages, const std::vector<QueueId>& queues);
  PublishProgress pass_on(MessageBatch&& messages, std::span<const QueueId> queues,
                          PublishSequence first, bool may_share_body);
  bool tracks_confirms() const { return confirm_mode_ && !skips_confirms_; }
  bool wants_answers() const { return tracks_confirms() || uncommitted_.transactional; }
  bool counts_as_stored(const ConfirmMail& mail) const;
  void await_confirms(std::uint32_t answers, std::uint32_t count);
  void send_to_no_queue(const MessageRef& message, Requesters requesters, bool mandatory);
  void send_direct_replies(const MessageRef& message, Requesters requesters);
  void measure_latency();

  ClientScope& client_;
  ChannelOutput& output_;
  ChannelStats& stats_;
  const DirectReplyConsumer& direct_replies_;
  Uncommitted& uncommitted_;

  Route route_;
  MessageBatch batch_;  // Its messages take route_.
  Permitted permitted_;
  std::vector<QueueId> routed_;  // scratch

  const PublishSequence before_;         // The last sequence of earlier channels.
  PublishSequence last_fanned_out_ = 0;  // The last message that went to several queues.
  // In transactions: the publishes, and the answers to come.
  PublishSequence committed_ = 0;
  std::uint64_t awaited_ = 0;
  bool has_refusal_ = false;
  const ClientProtocol protocol_ = client_.connection().identity().protocol;

  bool confirm_mode_ = false;
  bool skips_confirms_ = false;
  ConfirmTracker confirms_;
  // The messages of runs, beyond the one for each run that `confirms_` counts.
  std::uint64_t further_unconfirmed_ = 0, further_confirmed_ = 0;
  // One publish at a time is watched until it is confirmed; 0 is none.
  PublishSequence watched_ = 0;
  Shard::Clock::time_point watched_since_{};
};

}  // namespace coney
