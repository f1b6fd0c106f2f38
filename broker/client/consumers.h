#pragma once
// The consumers of one channel: subscribing and cancelling, and telling their queues that there is
// room for deliveries again. Errors go to the client. Lives in its Subscriptions, and is used only
// on the connection's shard.

#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <unordered_map>

#include "amqp/table.h"
#include "broker/base/fifo.h"
#include "broker/client/acknowledgement_deadline.h"
#include "broker/client/channel_output.h"
#include "broker/client/client_scope.h"
#include "broker/client/direct_reply_consumer.h"
#include "broker/client/numbered_list.h"
#include "broker/queue/interfaces/consumer_gate.h"

namespace coney {

struct Consumer {
  ConsumerNumber number = 0;
  std::string tag;
  QueueId queue;
  std::string queue_name;
  bool no_ack = false;
  bool direct_reply = false;
  bool stream = false;
  std::string prefix;  // See ChannelOutput::delivery_prefix().
  ConsumerKey key;
  std::optional<std::int64_t> timeout;  // x-consumer-timeout, milliseconds
  AckAllowance allowance;
  bool overdue = false;
  bool is_announced = false;  // to the event exchange
  bool is_asked_for = false;  // its queue has not answered the subscription yet
  bool is_cancelled = false;  // by the queue, meanwhile
  // Of a queue on another node, which may get mirrors and then outlive that node.
  struct Subscription {
    StoredQueueId queue{};
    ConsumerOptions options;
    std::optional<StreamReading> reading;  // what it is to get next
    bool has_begun = false;
  };
  std::unique_ptr<Subscription> elsewhere;
  struct Link {
    LinkCredit credit;                    // Its count is that of ChannelOutput::send_on_credit().
    bool is_settled_by_protocol = false;  // See SubscribeRequest::has_link_credit.
    std::optional<bool> is_active{};      // As the queue has last said.
    bool takes_turns = false;             // It is a StreamReader with a group.
    std::size_t timed_out = 0;            // The deliveries that suspend the consumer.
  };
  std::unique_ptr<Link> link;   // Null without link credit.
  std::uint64_t reply_key = 0;  // See Consumers::consume_replies().

  void reads_on_at(QueuePosition offset) const {
    if (stream && elsewhere) elsewhere->reading->start = {StreamStart::Kind::kOffset, offset};
  }
};

struct SubscribeRequest {
  std::string queue;
  std::string_view tag;  // If it is empty, the broker makes one up.
  bool no_ack = false;
  bool exclusive = false;
  amqp::Table arguments;  // Those of basic.consume.
  // The consumer gets only what Consumers::allow() allows, and no prefetch applies. Its deliveries
  // have to be settled even with `no_ack`, which then only tells the statistics that the protocol
  // does so by itself. Thus a message that waits in the connection is not lost.
  bool has_link_credit = false;
  std::string filter{};  // Of a stream; see MessageFilter::make().
  // Of a stream, with link credit and `no_ack`. The consumer gets no credit.
  std::optional<StreamReader> reader{};
};

class Consumers {
 public:
  // The arguments outlive it.
  Consumers(ClientScope& client, ChannelOutput& output, DirectReplyConsumer& direct_replies);

  // `then` is called before the first delivery, unless the request fails.
  using Subscribed = std::function<void(const Consumer&)>;
  void subscribe(SubscribeRequest request, Subscribed then);
  // `then` is called after the consumer's last delivery, also if there is no such consumer.
  void cancel(std::string_view tag, const std::function<void()>& then,
              Outstanding held = Outstanding::kKept);
  // The queue has cancelled it: the client is told if it wants to know.
  void cancelled_by_queue(ConsumerNumber number);
  // Cancels the consumers whose queues the user may no longer read.
  void cancel_forbidden();
  void node_lost(NodeNumber node);
  // The channel ends. `then` runs when auto-delete queues are gone and the function that is
  // returned has been called; without `then` nobody waits for queues.
  std::function<void()> cancel_all(std::function<void()> then);

  std::size_t size() const { return consumers_.size(); }
  bool has(std::string_view tag) const { return find_tag(tag) != nullptr; }
  // Null: there is none. Valid until it is removed.
  Consumer* find(ConsumerNumber number) const { return consumers_.find(number); }
  Consumer* find_tag(std::string_view tag) const;
  // Null: the channel takes no direct replies with this key.
  const Consumer* of_direct_replies(std::uint64_t key) const;
  // Nothing when there is none.
  void remove(ConsumerNumber number);

  // ---- link credit ----
  // The queue may deliver until the consumer has had `limit` messages since its subscription, which
  // it begins with 0. A lower limit than before is allowed, also from within send_on_credit(), but
  // deliveries that are on their way still arrive. Nothing is delivered before this returns.
  void allow(ConsumerNumber number, std::uint64_t limit);
  // Asks how many messages the queue has ready. With `drain`, the queue first delivers until the
  // limit is reached or no message is ready, and then lowers the limit to what it has delivered.
  // The answer thereby voids every allow() before it. The connection does not wait.
  // ChannelOutput::send_available() answers once, in a later turn, unless the consumer ends. A
  // consumer that the queue does not serve now is answered although messages are ready.
  // REQUIRES: the last question has been answered.
  void ask_available(ConsumerNumber number, bool drain);
  // Adds a consumer of direct replies that has an address of its own, which is its queue_name. A
  // channel may have many. The replies come through ChannelOutput::send_deliveries().
  // Returns null if the client has been told of an error.
  const Consumer* consume_replies(std::string_view tag);
  void notified(ConsumerNumber number, const LinkNotice& notice);
  // The consumer timeout takes this delivery back, and the consumer is suspended until
  // settled_late(). Call it before the queue is told. REQUIRES: the consumer has link credit.
  void time_out(Consumer& consumer, DeliveryTag tag);
  bool has_timed_out() const { return !timed_out_.empty(); }
  // The client has settled the tags from `first` to `last`, of which some may have timed out.
  void settled_late(DeliveryTag first, DeliveryTag last);

  // ---- a StreamReader ----
  // Tells the group how its member is. A member `holds` the turn from being told to begin until it
  // has stopped reading and its client has answered, or has become silent. The group goes on
  // without a silent member, unless all members are silent.
  void report_turn(ConsumerNumber number, bool holds, bool is_silent);
  // For the statistics of the stream, which only its leader keeps.
  void count_read(ConsumerNumber number, std::uint64_t messages);
  // Ends the consumer at once, which is possible because its queue sends it no messages.
  void cancel_reader(ConsumerNumber number);

  // ---- prefetch ----
  // Of consumers to come, each.
  void set_prefetch(std::uint16_t messages) { prefetch_ = messages; }
  // Of all together.
  ChannelLimit& limit() { return *limit_; }
  // There is room for deliveries again.
  void resume_all();

  // Other nodes keep to it each, not all together: what is too much of theirs waits here. True: it
  // does, and `mail` is empty.
  bool hold_back(const Consumer& consumer, DeliverMail& mail);
  // What waited and may go on, or has no consumer any more.
  std::optional<DeliverMail> next_held();
  // Calls next_held() until there is none.
  void when_room(std::function<void()> go_on) { go_on_ = std::move(go_on); }

  // ---- who has deliveries, and how long they may keep them ----
  struct Holder {
    AckAllowance* allowance = nullptr;  // null: nobody is known
    Consumer* consumer = nullptr;       // null: there is none to cancel
  };
  // `number` as in Unacked::consumer.
  Holder find_holder(ConsumerNumber number, QueueId queue);
  // Deliveries of basic.get and of consumers that are gone have no consumer.
  void add_other_holder(QueueId queue, std::string_view queue_name);
  void forget_other_holders() { other_holders_.clear(); }
  // Somebody new may have less time than all others: true once.
  bool take_new_holder() { return std::exchange(has_new_holder_, false); }
  // Calls visit(queue, queue name, consumer or null, allowance).
  template <typename Visit>
  void visit_holders(Visit&& visit) {
    consumers_.visit([&](Consumer& consumer) {
      if (consumer.no_ack || (consumer.link && consumer.link->is_settled_by_protocol)) return;
      visit(consumer.queue, consumer.queue_name, &consumer, consumer.allowance);
    });
    for (auto& [queue, holder] : other_holders_) {
      visit(queue, holder.queue_name, nullptr, holder.allowance);
    }
  }

  void measure(ChannelGauges& gauges) const;

 private:
  struct OtherHolder {
    std::string queue_name;
    AckAllowance allowance;
  };

  bool check_new(std::string_view tag);
  Consumer make(const SubscribeRequest& request);
  void add(Consumer consumer);
  void consume_direct_replies(const SubscribeRequest& request, const Subscribed& then);
  void ask_queue(Consumer consumer, SubscribeCall call, Subscribed then,
                 std::shared_ptr<const ConsumerFacts> facts);
  bool subscribe_again(Consumer& consumer);
  void announce_end(const Consumer& consumer);
  void subscribed(Consumer& consumer, QueueStatus status, const Subscribed& then,
                  const std::shared_ptr<const ConsumerFacts>& facts);
  void resume(const Consumer& consumer);
  const std::shared_ptr<ConsumerGate>& gate();
  ConsumerOptions link_options(ConsumerOptions options);
  Consumer* find_link(ConsumerNumber number) const;
  void send_grant(const Consumer& consumer);
  void tell_activity(const Consumer& consumer, bool is_active);

  ClientScope& client_;
  ChannelOutput& output_;
  DirectReplyConsumer& direct_replies_;

  NumberedList<Consumer> consumers_;
  std::unordered_map<std::string_view, Consumer*> tags_;
  ConsumerNumber last_number_ = 0;
  std::size_t next_resumed_ = 0;  // place of the consumer that resumes first the next time

  std::uint16_t prefetch_ = 0;
  std::shared_ptr<ChannelLimit> limit_ = std::make_shared<ChannelLimit>();
  std::shared_ptr<ConsumerGate> gate_;
  Fifo<DeliverMail> held_;
  std::function<void()> go_on_;

  std::map<DeliveryTag, ConsumerNumber> timed_out_;
  std::unordered_map<std::uint64_t, ConsumerNumber> reply_keys_;

  std::map<QueueId, OtherHolder> other_holders_;
  bool has_new_holder_ = false;
};

}  // namespace coney
