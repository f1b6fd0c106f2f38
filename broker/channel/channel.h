#pragma once
// One channel (spec 1.4): gives methods and content to the part that they are for, and ends those
// parts in order. Lives with its connection; used on its shard only.
//
// Publisher takes what the client publishes. Consumers are who is sent messages, Deliveries sends
// them, the UnackedWindow has those that are not settled, Settlements ends that. In a transaction
// both sides leave their work in Uncommitted. What changes the topology needs no part: the methods
// of classes exchange and queue are functions (exchange_methods.h, queue_methods.h,
// binding_methods.h).

#include <cstdint>
#include <functional>
#include <string_view>
#include <vector>

#include "amqp/methods.h"
#include "broker/channel/acknowledgement_timeouts.h"
#include "broker/channel/channel_client.h"
#include "broker/channel/channel_stats.h"
#include "broker/channel/consumers.h"
#include "broker/channel/deliveries.h"
#include "broker/channel/direct_reply_consumer.h"
#include "broker/channel/publisher.h"
#include "broker/channel/settlements.h"
#include "broker/channel/transaction.h"
#include "broker/channel/unacked_window.h"
#include "broker/channel/uncommitted.h"

namespace coney {

class Channel {
 public:
  Channel(ChannelHost& connection, ChannelNumber number) : client_(connection, number) {}
  // Gives back to the queues what it has; nobody waits for it.
  ~Channel() { release(nullptr); }

  ChannelNumber number() const { return client_.channel(); }

  // ---- frames of this channel; errors go to ChannelHost::fail ----
  void on_method(std::string_view payload);
  void on_header(std::string_view payload);
  void on_body(std::string_view payload);
  // See Settlements::take_acks() and Publisher::take_batch().
  std::size_t take_batch(std::string_view bytes, std::uint32_t max_payload) {
    if (receives_content()) return 0;
    if (const std::size_t acks = settlements_.take_acks(bytes)) return acks;
    const std::size_t taken = publisher_.take_batch(bytes, max_payload);
    if (taken != 0) after_content();
    return taken;
  }
  // A message has begun and is not complete.
  bool receives_content() const { return publisher_.receives_content(); }

  // ---- from queues and other connections ----
  void deliver(DeliverMail& mail) { deliveries_.deliver(mail); }
  void confirm(const ConfirmMail& mail);
  void consumer_cancelled(ConsumerNumber number) { consumers_.cancelled_by_queue(number); }
  void node_lost(NodeNumber node);
  void direct_reply(const DirectReplyMail& mail) { deliveries_.deliver(mail); }
  bool takes_direct_replies(std::uint64_t key) const { return consumers_.of_direct_replies(key); }

  // ---- for the connection ----
  // It has room for deliveries again.
  void resume_consumers() { consumers_.resume_all(); }
  void forget_route() { publisher_.forget_route(); }
  // The backend's server is asked again before the next use.
  void forget_grants() {
    client_.rights().forget_grants();
    forget_route();
  }
  // The user has a new token.
  void rights_changed() {
    forget_route();
    consumers_.cancel_forbidden();
  }
  void end_of_turn() { publisher_.send_confirms(); }
  PublishSequence last_sequence() const { return publisher_.last_sequence(); }
  bool take_flush_mark() { return std::exchange(flush_marked_, false); }
  TickCount enforce_timeouts(TickCount now) {
    transaction_.enforce_deadline(now);
    return timeouts_.enforce(now);
  }
  // The channel was told channel.close: everything but close-ok is dropped.
  void set_closing();
  bool closing() const { return client_.closing(); }
  // Cancels consumers and requeues; `then` runs when auto-delete queues are gone.
  void release(std::function<void()> then);

  // ---- for who asks ----
  // What is not settled, oldest first.
  UnackedList unacked(const UnackedCall& call);
  // What it has to tell since the last time.
  void report(std::vector<StatsEvent>& events);

 private:
  // Decodes the method's arguments and gives it to `handler`.
  template <typename Method, typename Handler>
  void call(std::string_view arguments, Handler&& handler);
  void on(const amqp::ChannelFlow&);
  void on(const amqp::ChannelClose&);
  void handle_when_authorised(std::string_view payload);
  void handle_method(std::string_view payload);
  void after_content();
  void confirm_later();

  ChannelClient client_;
  ChannelStats stats_{client_};
  bool released_ = false;
  bool flush_marked_ = false;

  Uncommitted uncommitted_;
  DirectReplyConsumer direct_replies_;
  Publisher publisher_{client_, stats_, direct_replies_, uncommitted_};
  UnackedWindow unacked_;
  Consumers consumers_{client_, direct_replies_};
  Deliveries deliveries_{client_, stats_, unacked_, consumers_};
  Settlements settlements_{client_, stats_, unacked_, uncommitted_, consumers_};
  AcknowledgementTimeouts timeouts_{client_, unacked_, consumers_, settlements_};
  Transaction transaction_{client_, uncommitted_, unacked_, publisher_, settlements_};
};

}  // namespace coney
