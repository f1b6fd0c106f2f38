#pragma once
// A session of AMQP 1.0 (section 2.5), which is a channel of the shared layer. It passes the
// client's frames and the queues' mail to its parts and links. Lives in its
// connection's ChannelTable, and is used only on the connection's shard.

#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <vector>

#include "broker/client/client_channel.h"
#include "broker/model/amqp10_message/delivered_sections.h"
#include "broker/protocols/amqp10/link_attacher.h"
#include "broker/protocols/amqp10/link_detacher.h"
#include "broker/protocols/amqp10/link_table.h"
#include "broker/protocols/amqp10/management_links.h"
#include "broker/protocols/amqp10/session_deliveries.h"
#include "broker/protocols/amqp10/session_publisher.h"
#include "broker/protocols/amqp10/session_wire.h"

namespace coney {

class ConsumerLink;

class Amqp10Session final : public ClientChannel {
 public:
  // The shared layer has no channel 0.
  static ChannelNumber number_of(std::uint16_t channel) {
    return static_cast<ChannelNumber>(channel + 1);
  }
  static std::uint16_t channel_of(ChannelNumber number) {
    return static_cast<std::uint16_t>(number - 1);
  }

  struct Start {
    std::uint16_t channel = 0;
    const amqp10::Begin& begin;
    std::uint32_t frame_size = 0;  // The largest that the client takes.
    ManagementNode::RenewToken renew_token;
    std::weak_ptr<const bool> shard_pin;
  };
  // Answers the client's begin.
  Amqp10Session(ClientConnection& connection, const Start& start);
  ~Amqp10Session() override;

  // ---- for the connection ----
  // Returns false if the frame is malformed, or is none of a session.
  bool take(const amqp10::FrameBody& body);
  // Has to follow take() before the connection does anything else.
  void end_batch() override;
  // The user has a new token. The session ends if one of its links has lost its permission.
  void check_rights();
  // REQUIRES: closing()
  void send_end(const Amqp10Error& error);

  // ---- for its parts and links ----
  SessionWire& wire() { return wire_; }
  LinkTable& links() { return links_; }
  LinkDetacher& detacher() { return detacher_; }
  ManagementLinks& management() { return management_; }
  SessionPublisher& publisher() { return publisher_; }
  SessionDeliveries& deliveries() { return deliveries_; }
  DeliveredSections& delivered_sections() { return delivered_sections_; }
  // The connection stays on its shard while somebody holds the result.
  std::shared_ptr<const bool> shard_pin() const { return shard_pin_.lock(); }

  // Counts the bytes of incomplete messages against the limit of the connection. Returns false if
  // they exceed it, which ends this session.
  bool count_part(std::size_t size);
  void uncount_parts(std::size_t size) { scope().connection().uncount_parts(size); }

  // ---- errors ----
  // Until the next frame, the errors of the shared layer go to `catcher`. If it is null or returns
  // false, they end the session.
  void catch_errors(std::function<bool(const ProtocolError&)> catcher) {
    catcher_ = std::move(catcher);
  }
  // This must not be called while a queue is on the stack.
  void fail(const Amqp10Error& error);
  // The same at the end of the turn.
  void fail_later(Amqp10Error error);
  // No link may begin a delivery any more.
  bool is_ending() const { return is_ending_; }

 private:
  // ---- ClientChannel ----
  // An alarm closes the window instead; see Amqp10Connection::stops_publishers().
  bool receives_content() const override { return false; }
  bool answers_with(const ProtocolError& error) override;
  void forget_content() override {}  // before_release() has done that.
  void on_flush() override;
  void on_tick() override;
  void report_more(std::vector<StatsEvent>& events) override;
  void before_release() override;

  // ---- ChannelOutput: amqp10_session_output.cc ----
  std::string delivery_prefix(std::string_view /*consumer_tag*/) const override { return {}; }
  void send_deliveries(const Consumer& consumer, DeliveryTag first, bool redelivered,
                       std::span<const MessageRef> messages) override;
  void send_stream_message(const Consumer& consumer, DeliveryTag tag, const MessageRef& message,
                           QueuePosition offset) override;
  void send_cancel(const Consumer& consumer) override;
  void send_confirm(PublishSequence sequence, bool multiple, bool accepted) override;
  void send_return(const MessageRef& message) override;
  void note_refusal(PublishSequence first, std::uint32_t count, QueueId queue,
                    QueueRefusal reason) override;
  void send_on_credit(const Consumer& consumer, DeliveryTag first, DeliverMail& mail) override;
  void send_available(const Consumer& consumer, std::uint64_t messages) override;
  void send_activity(const Consumer& consumer, bool is_active) override;
  void send_timed_out(const Consumer& consumer, DeliveryTag tag) override;
  ConsumerLink* consumer_link_of(const Consumer& consumer) const;

  template <typename Performative>
  bool decode_and_take(const amqp10::FrameBody& body);
  void take(const amqp10::Transfer& transfer, std::string_view payload);
  void take(const amqp10::Disposition& disposition);
  void take(const amqp10::Flow& flow);
  void take(const amqp10::Detach& detach) { detacher_.take(detach); }
  void take(const amqp10::End& end);
  AttachedLink* find_link(std::uint32_t handle);

  SessionWire wire_;
  LinkTable links_{*this};
  SessionPublisher publisher_{*this};
  SessionDeliveries deliveries_{wire_, subscriptions()};
  DeliveredSections delivered_sections_;
  LinkAttacher attacher_{*this};
  LinkDetacher detacher_{*this};
  ManagementLinks management_;
  const std::weak_ptr<const bool> shard_pin_;

  std::function<bool(const ProtocolError&)> catcher_;
  std::optional<Amqp10Error> due_failure_;
  bool is_ending_ = false;
  bool is_released_ = false;
  bool has_unroutable_ = false;
  SessionState reported_;
};

}  // namespace coney
