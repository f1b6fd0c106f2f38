#pragma once
// An AMQP 1.0 connection as a Session. The outcome `accepted` is a confirm, `rejected` a refusal
// and `released` a return. A delivery without first-acquirer is redelivered. There are no
// transactions, exclusive consumers or shared limits.
//
// The session keeps its credit and its unsettled deliveries within the limit. While the run is busy
// it also lowers the credit, drains it and shuts its window at random.

#include <map>

#include "tests/sim/cluster/protocols/amqp10_messages.h"

namespace coney::sim::cluster {

class Amqp10Session final : public Session, private Amqp10Client {
 public:
  Amqp10Session(World& world, Node& node, std::uint64_t seed);

  Node& node() const override { return Connection::node(); }
  bool serve(Time deadline, const std::function<bool()>& is_done = {}) override;
  void close() override { Amqp10Client::close(); }
  void begin_transactions() override { assert(false); }
  void commit() override { assert(false); }
  void roll_back() override { assert(false); }
  void begin_confirms() override { wants_outcomes_ = true; }
  void listen_to_publishes(ConfirmHandler confirmed, MessageHandler returned) override;
  std::uint64_t publish(const Outgoing& message) override;
  void limit_unsettled(std::uint16_t most, bool is_shared) override;
  void subscribe(const Subscription& subscription, MessageHandler delivered) override;
  void unsubscribe() override;
  bool has_lost_subscription() const override { return receiver_ && receiver_->detached; }
  void ignore_deliveries() override { delivered_ = {}; }
  void settle(std::uint64_t tag, Verdict verdict) override;
  void ack_up_to(std::uint64_t tag) override;

  // These two come before subscribe(). After pull_only(), only pull() grants credit.
  void pull_only() { is_pulling_ = true; }
  void add_filter(const std::string& key, v10::Encoded filter);
  // Grants credit and drains it. Waits for the answer, and returns whether credit was left unused.
  bool pull(std::uint32_t credit);
  // Whether the broker's last notice has called the subscription the single active consumer.
  bool is_active() const;

 private:
  struct Sent {
    std::uint64_t number = 0;
    MessageId id = 0;
  };
  struct Unsettled {
    std::uint32_t delivery_id = 0;
    MessageId id = 0;
  };

  Time excused_until() const override;
  void handle(const v10::Frame& frame) override;
  void steer() override;

  v10::Link& sender_for(const std::string& address, MessageId id);
  void take_outcomes(const amqp10::Disposition& disposition);
  void take_delivery(const v10::Delivery& delivery);
  void give_back(const Unsettled& delivery, bool has_failed);
  std::uint32_t room() const;
  void act_on_whim();
  void drain(std::uint32_t credit);
  void check_drain_is_answered() const;

  const std::size_t piece_;  // The most bytes of a message in one transfer.
  const bool is_anonymous_;
  bool wants_outcomes_ = false;
  ConfirmHandler confirmed_;
  MessageHandler returned_;
  v10::Link *addressed_sender_ = nullptr, *anonymous_sender_ = nullptr;
  std::string address_;                       // Of the addressed sender.
  std::map<std::uint32_t, Sent> unanswered_;  // By delivery id.
  std::uint64_t published_ = 0;

  const Time longest_whim_;  // With 0, the session has none.
  Queue* queue_ = nullptr;
  v10::Link* receiver_ = nullptr;
  v10::Entries filters_;
  std::optional<Notes> notes_;
  MessageHandler delivered_;
  std::map<std::uint64_t, Unsettled> unsettled_;  // By tag.
  std::uint64_t last_tag_ = 0;
  std::uint16_t prefetch_ = 0;
  bool is_subscribed_ = false, is_presettled_ = false, is_pulling_ = false;
  Time next_whim_{}, holds_credit_until_{};
  Time progress_at_{};  // The last drain began then, or a transfer came.
};

}  // namespace coney::sim::cluster
