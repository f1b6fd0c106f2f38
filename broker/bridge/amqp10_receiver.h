#pragma once
// The link on which a bridge receives messages with AMQP 1.0. It grants credit, joins transfers,
// and settles deliveries. The listener gets each payload as carry_payload() wraps it. Pure.

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <string_view>

#include "broker/bridge/amqp10_link.h"
#include "broker/bridge/bridge_session.h"

namespace coney {

class Amqp10Receiver final : public Amqp10Link {
 public:
  // `attach` has a max_message_size. `listener` outlives the link.
  Amqp10Receiver(Amqp10Framer& framer, const amqp10::Attach& attach, SessionListener& listener);

  void on(const amqp10::Attach& attach);
  void on(const amqp10::Flow& flow);
  // Returns nullopt, or how the server has broken the protocol.
  std::optional<amqp10::Error> on(const amqp10::Transfer& transfer, std::string_view payload);

  // Lets at most `most` further messages come, and at most `prefetch` be unsettled.
  void grant(std::uint64_t most, std::uint32_t prefetch);
  void accept(DeliveryTag tag, bool multiple);
  // Returns the unsettled messages to the source, which then counts no failed delivery.
  void release_all();
  // Answers an echo.
  void end_turn();

 private:
  using Unsettled = std::map<DeliveryTag, std::uint32_t>;  // The values are delivery ids.
  struct Arriving {
    std::uint32_t id = 0, format = 0;
    bool is_settled = false;
    std::string payload{};  // Of the earlier transfers.
  };

  void use_credit(std::uint32_t count);
  void deliver(const Arriving& delivery, std::string_view payload);
  void settle(Unsettled::iterator from, Unsettled::iterator to, std::string_view outcome);

  SessionListener& listener_;
  const std::uint64_t max_message_size_;
  // The server may use credit until it hears that the credit was taken back.
  std::uint32_t tolerated_ = 0;
  std::optional<Arriving> arriving_;
  DeliveryTag last_tag_ = 0;
  Unsettled unsettled_;
};

}  // namespace coney
