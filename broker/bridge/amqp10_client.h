#pragma once
// A bridge's connection of AMQP 1.0, with one session and one link. It logs in and attaches the
// link by itself. If a queue of RabbitMQ or Coney is missing, it declares the queue through the
// management address, and attaches again. Its messages are those of carry_payload().

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include "broker/bridge/amqp10_options.h"
#include "broker/bridge/amqp10_receiver.h"
#include "broker/bridge/amqp10_requests.h"
#include "broker/bridge/amqp10_sender.h"
#include "broker/bridge/bridge_session.h"

namespace coney {

class Amqp10Client final : public BridgeSession, private SessionListener {
 public:
  // The server shows `name` as that of the connection.
  Amqp10Client(AmqpUri uri, std::string name, Amqp10Terminus terminus, SessionListener& listener);

  std::size_t receive(std::string_view bytes) override;
  void lose(const std::string& reason) override;
  bool is_open() const override { return has_linked_; }
  bool is_idle() const override;
  Heartbeats heartbeats() const override;
  void send_heartbeat() override { output_ += amqp10::kHeartbeat; }
  void end_turn() override;
  void close() override;

  void consume(const BridgeRoute& route, std::uint64_t most) override;
  void stop_consuming(const BridgeRoute& route, bool for_good) override;
  void acknowledge(DeliveryTag tag, bool multiple) override;
  bool heeds_start() const override { return has_filter_; }

  // Returns all messages to the source. Once the client is idle again, it may link_to() another
  // one.
  void unlink();
  void link_to(std::string address);

  bool may_publish() const override;
  void publish(const BridgeRoute& route, const Message& message) override;
  std::string refusal() const override { return sender_ ? sender_->refusal() : ""; }

 private:
  // What the client waits for, in this order. The declaration leads back to kAttach.
  enum class Step : std::uint8_t {
    kSaslHeader,
    kMechanisms,
    kOutcome,
    kHeader,
    kOpen,
    kBegin,
    kAttach,
    kDeclaration,
    kLinked,
    kEnd,
    kClose,
  };

  std::size_t take_header(std::string_view bytes);
  std::size_t take_frame(std::string_view bytes);
  void take_body(const amqp10::FrameBody& body);
  template <typename... Performatives>
  bool dispatch(const amqp10::FrameBody& body);
  // Ends the connection, and tells the server how it has broken the protocol.
  void complain(const amqp10::Error& error);
  void give_up(std::string reason);

  void on(const amqp10::SaslMechanisms& offer);
  void on(const amqp10::SaslOutcome& outcome);
  void send_open();
  void on(const amqp10::Open& open);
  void on(const amqp10::Begin& begin);
  void on(const amqp10::End& end);
  void on(const amqp10::Close& close);

  void attach();
  void on(const amqp10::Attach& attach);
  void on(const amqp10::Detach& detach);
  void on(const amqp10::Flow& flow);
  void on(const amqp10::Transfer& transfer, std::string_view payload);
  void on(const amqp10::Disposition& disposition);
  Amqp10Link* link_with(std::uint32_t servers_handle);

  void begin_declaration();
  void continue_declaration();
  // These two listen to the links of the management address.
  void on_delivery(DeliveryTag tag, bool redelivered, MessageRef message) override;
  void on_confirm(PublishSequence sequence, bool multiple, bool accepted) override;

  const std::string name_;
  Amqp10Terminus terminus_;
  const Amqp10Options options_;
  Amqp10Framer framer_{output_};
  std::optional<Amqp10Sender> sender_;
  std::optional<Amqp10Receiver> receiver_;
  Step step_ = Step::kSaslHeader;
  std::uint32_t servers_idle_time_out_ = 0;
  PublishSequence published_ = 0;
  bool offers_management_ = false, has_declared_ = false, has_linked_ = false,
       leaves_for_good_ = false;
  bool has_filter_ = false;  // The server has applied a filter to the source.
};

}  // namespace coney
