#pragma once
// Publishing on one channel: takes basic.publish with its content, finds the queues, gives them the
// message or the transaction, and tells the client of confirms (RabbitMQ's confirm.select) and
// unroutable messages. Errors go to the client. Lives in its Channel; used on the connection's
// shard only.

#include <cstdint>
#include <memory>
#include <span>
#include <string_view>
#include <vector>

#include "amqp/methods.h"
#include "broker/channel/channel_client.h"
#include "broker/channel/channel_stats.h"
#include "broker/channel/confirm_tracker.h"
#include "broker/channel/direct_reply_consumer.h"
#include "broker/channel/incoming_message.h"
#include "broker/channel/uncommitted.h"

namespace coney {

class Publisher {
 public:
  // All of which outlive it.
  Publisher(ChannelClient& client, ChannelStats& stats, const DirectReplyConsumer& direct_replies,
            Uncommitted& uncommitted)
      : client_(client),
        stats_(stats),
        direct_replies_(direct_replies),
        uncommitted_(uncommitted),
        before_(client.connection().last_sequence()) {}

  // ---- a message arrives ----
  bool receives_content() const { return incoming_.arriving(); }
  // A method frame came instead of content.
  void interrupt() { fail(incoming_.interrupted()); }
  // True when the method frame is the last basic.publish again: it is handled.
  // REQUIRES: !receives_content()
  bool repeats(std::string_view method) { return incoming_.begin_again(method); }
  void begin(std::string_view method, const amqp::BasicPublish& publish) {
    incoming_.begin(method, publish);
    route_.version = 0;
  }
  void on_header(std::string_view payload) {
    const IncomingMessage::Rules rules{client_.shard().config().max_message_size,
                                       direct_replies_.address()};
    take_frame(incoming_.on_header(payload, rules));
  }
  void on_body(std::string_view payload) { take_frame(incoming_.on_body(payload)); }
  // Takes the messages that `bytes` begin with, as long as each is three frames of this channel;
  // returns their size. Neighbours that go to the same queues do so together.
  // REQUIRES: !receives_content()
  std::size_t take_batch(std::string_view bytes, std::uint32_t max_payload);
  // Checks and routes the message that has arrived. If that leaves questions for a login backend,
  // the message stays, and this has to be called again when they are answered.
  void take_message();
  void forget_content() { incoming_.reset(); }
  // The counters of an exchange are those of one shard.
  void forget_route() {
    count();
    route_ = {};
    permitted_ = {};
  }

  // ---- what was published in a transaction ----
  void publish(Uncommitted::Publish& work);
  // Some queue has not answered yet.
  bool awaits_queues() const { return awaited_ != 0; }
  // Some queue has refused one of them.
  bool has_refusal() const { return has_refusal_; }

  // ---- confirms ----
  void on(const amqp::ConfirmSelect& select);
  bool confirms() const { return confirm_mode_; }
  // That queues answer to. No channel of the connection with this number had it, so that a late
  // answer to an earlier one is none to this one.
  PublishSequence last_sequence() const { return before_ + confirms_.last() + committed_; }
  // A queue has taken or refused some messages.
  void settle(const ConfirmMail& mail);
  // There is something for send_confirms() to do.
  bool has_confirms() const { return confirm_mode_ && confirms_.pending(); }
  void send_confirms();

  // ---- statistics ----
  void measure(ChannelGauges& gauges) const;
  // Brings ChannelStats up to date.
  void count();

 private:
  using Requesters = std::span<const DirectReplyAddress>;
  // Where the last message went: holds for its exchange and routing key in this version of the
  // catalog. 0: does not hold.
  struct Route {
    std::uint64_t version = 0;
    std::vector<QueueId> queues;
    std::shared_ptr<ExchangeCounters> exchange;
  };
  // In this version of the catalog, a plain message may go to this exchange.
  struct Permitted {
    std::uint64_t version = 0;
    const Vhost* vhost = nullptr;
    Exchange* exchange = nullptr;
    bool checks_keys = false;  // Otherwise, any routing key is allowed.
  };

  void fail(ProtocolError error) {
    client_.handles(error.method);
    client_.fail(std::move(error));
  }
  void take_frame(std::optional<ProtocolError> error) {
    if (error) [[unlikely]]
      return fail(std::move(*error));
    if (!incoming_.arriving()) take_message();
  }
  bool goes_the_same_way() {
    return route_.version == client_.catalog().version() && incoming_.is_plain() &&
           !incoming_.oversized();
  }
  bool begin_another(std::string_view method);
  bool is_permitted();
  bool route_permitted(MessageBatch& batch);
  void end_batch(MessageBatch& batch);
  void check_and_route();
  Exchange* find_exchange();
  bool check_properties(const amqp::PropertyList& list, std::vector<std::string_view>& keys);
  bool check_rights(const Exchange& exchange, const amqp::PropertyList& list,
                    std::span<const std::string_view> keys);
  void route(Exchange& exchange);
  bool find_queues(const Vhost& vhost, const Exchange& exchange,
                   std::span<const std::string_view> keys);
  void take_route(const std::shared_ptr<ExchangeCounters>& exchange);
  void dispatch(MessageRef&& message, Requesters requesters);
  void send(MessageBatch&& messages, const std::vector<QueueId>& queues);
  bool wants_answers() const { return confirm_mode_ || uncommitted_.transactional; }
  void await_confirms(std::uint32_t answers, std::uint32_t count);
  void send_to_no_queue(const MessageRef& message, Requesters requesters, bool mandatory);
  void send_direct_replies(const MessageRef& message, Requesters requesters);
  void return_unroutable(const MessageRef& message);
  void measure_latency();

  ChannelClient& client_;
  ChannelStats& stats_;
  const DirectReplyConsumer& direct_replies_;
  Uncommitted& uncommitted_;

  IncomingMessage incoming_;
  Route route_;
  Permitted permitted_;
  std::vector<QueueId> routed_;  // scratch

  const PublishSequence before_;  // the last sequence of earlier channels
  // In transactions: publishes, and answers to come.
  PublishSequence committed_ = 0;
  std::uint64_t awaited_ = 0;
  bool has_refusal_ = false;

  bool confirm_mode_ = false;
  ConfirmTracker confirms_;
  // One publish at a time is watched until it is confirmed; 0: none.
  PublishSequence watched_ = 0;
  Shard::Clock::time_point watched_since_{};
};

}  // namespace coney
