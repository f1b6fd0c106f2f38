#pragma once
// A bridge's connection of AMQP 0-9-1, with one channel.

#include <deque>
#include <functional>

#include "amqp/frame.h"
#include "amqp/methods.h"
#include "broker/bridge/bridge_session.h"

namespace coney {

// As a method has it.
std::string encoded_arguments(const amqp::Table& table);

class ClientSession final : public BridgeSession {
 public:
  // `name`: what the server shows as the connection's.
  ClientSession(AmqpUri uri, std::string name, SessionListener& listener);

  std::size_t receive(std::string_view bytes) override;
  // The channel is open, and every call has its answer.
  bool is_idle() const override { return calls_.empty() && error_.empty(); }
  bool is_open() const override { return is_open_; }
  Heartbeats heartbeats() const override;
  void send_heartbeat() override {
    amqp::append_frame(output_, amqp::FrameType::kHeartbeat, 0, {});
  }
  const amqp::Value& cluster_name() const { return cluster_name_; }

  // Sent when the calls before it are answered; `then` gets the arguments of the answer. If the
  // server says 404 and there is a `missing`, that is called, with a new channel.
  using Then = std::function<void(std::string_view)>;
  template <typename Method>
  void call(const Method& method, Then then = {}, std::function<void()> missing = {}) {
    calls_.push_back({frame_of(method), std::move(then), std::move(missing)});
    send_next_call();
  }
  void consume(const BridgeRoute& route, std::uint64_t most) override;
  // Of the last delivery. It is empty after a basic.get, whose message is delivered too.
  const std::string& consumer_tag() const { return consumer_tag_; }
  // These three do not wait for the calls.
  void acknowledge(DeliveryTag tag, bool multiple) override {
    output_ += frame_of(amqp::BasicAck{tag, multiple});
  }
  void requeue(DeliveryTag tag) { output_ += frame_of(amqp::BasicNack{tag, false, true}); }
  // A mandatory message that comes back ends the session.
  void publish(const BridgeRoute& route, const Message& message) override;
  bool is_blocked() const override { return is_blocked_; }
  bool may_publish() const override { return !is_blocked_; }
  std::string refusal() const override { return "the server has rejected a message"; }
  // Behind the calls.
  void close() override;

 private:
  static constexpr std::uint32_t kUsualFrame = 131'072;

  struct Call {
    std::string frame;  // empty: sent
    Then then;
    std::function<void()> missing;
  };

  template <typename Method>
  static std::string frame_of(const Method& method) {
    std::string payload, frame;
    amqp::encode_method(payload, method);
    const bool is_of_connection =
        Method::kMethod.id.class_id == amqp::ConnectionOpen::kMethod.id.class_id;
    amqp::append_frame(frame, amqp::FrameType::kMethod, is_of_connection ? 0 : 1, payload);
    return frame;
  }
  template <typename... Methods>
  bool dispatch(amqp::MethodId id, std::string_view arguments);
  void send_next_call();
  void take_method(std::string_view payload);
  void take_content(const amqp::Frame& frame);
  void log_in(std::string_view arguments);
  void tune(std::string_view arguments);
  void on(const amqp::BasicDeliver& deliver);
  void on(const amqp::BasicAck& ack) { listener_.on_confirm(ack.delivery_tag, ack.multiple, true); }
  void on(const amqp::BasicNack& nack) {
    listener_.on_confirm(nack.delivery_tag, nack.multiple, false);
  }
  void on(const amqp::BasicReturn&) {
    fail(
        "the server returned a message: the destination queue no longer exists or its node is "
        "down");
  }
  void on(const amqp::BasicCancel&) { fail("the server has cancelled the consumer"); }
  void on(const amqp::ConnectionBlocked&) { is_blocked_ = true; }
  void on(const amqp::ConnectionUnblocked&) { is_blocked_ = false; }
  void on(const amqp::ChannelFlow& flow);
  void on(const amqp::ChannelClose& close);
  void on(const amqp::ConnectionClose& close);

  const std::string name_;
  std::string method_;
  std::deque<Call> calls_;
  amqp::Value cluster_name_;
  std::uint32_t frame_max_ = kUsualFrame;
  std::uint16_t heartbeat_ = 0;
  bool is_open_ = false, is_blocked_ = false, consumes_ = false;

  // The delivery that arrives; tag 0: none.
  DeliveryTag tag_ = 0;
  bool redelivered_ = false;
  std::string consumer_tag_, exchange_, routing_key_;
  MessageBuilder content_;
};

}  // namespace coney
