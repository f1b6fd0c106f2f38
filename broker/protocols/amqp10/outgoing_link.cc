#include "broker/protocols/amqp10/outgoing_link.h"

#include <fmt/format.h>

#include "broker/protocols/amqp10/amqp10_session.h"

namespace coney {

// The client counts its credit from the deliveries that it has seen.
void OutgoingLink::take_flow(const amqp10::Flow& flow) {
  if (flow.link_credit) {
    const std::int32_t unseen = amqp10::distance(flow.delivery_count.value_or(0), delivery_count_);
    credit_ = *flow.link_credit -
              std::min(*flow.link_credit, static_cast<std::uint32_t>(std::max(unseen, 0)));
  }
  drains_ = flow.drain == true;
  if (drains_ || flow.echo == true) {
    owes_answer_ = true;
    ++questions_;
  }
  on_credit();
  session_.links().wake(*this);
}

// ---- deliveries ----

bool OutgoingLink::may_send() {
  if (credit_ == 0 || session_.is_ending()) return false;
  if (session_.wire().can_send()) return true;
  session_.links().wake_with_window(*this);
  return false;
}

bool OutgoingLink::send(const MessageRef& message, const DeliveryFacts& facts) {
  DeliveredSections& sections = session_.delivered_sections();
  sections.take(*message, facts);
  return send({sections.front(), sections.body(), sections.back(), &message});
}

bool OutgoingLink::send(const TransferPayload& payload) {
  assert(credit_ != 0);
  if (terms_.max_message_size != 0 && payload.size() > terms_.max_message_size) [[unlikely]] {
    session_.fail_later({amqp10::condition::kMessageSizeExceeded,
                         fmt::format("message size ({} bytes) > maximum message size ({} bytes)",
                                     payload.size(), terms_.max_message_size)});
    return false;
  }
  --credit_;
  ++delivery_count_;
  session_.wire().send_delivery(handle(), sends_settled(), payload);
  return true;
}

// ---- drain and echo ----

bool OutgoingLink::may_answer() {
  if (!drains_ || !session_.wire().has_rest_of(handle())) return true;
  session_.links().wake_with_window(*this);
  return false;
}

void OutgoingLink::answer(std::uint64_t available) {
  owes_answer_ = false;
  if (drains_) delivery_count_ += std::exchange(credit_, 0);
  session_.wire().send_flow(
      {.handle = handle(),
       .delivery_count = delivery_count_,
       .link_credit = credit_,
       .available = static_cast<std::uint32_t>(std::min<std::uint64_t>(available, UINT32_MAX)),
       .drain = drains_});
}

void OutgoingLink::announce(std::string_view properties) {
  session_.wire().send_flow({.handle = handle(),
                             .delivery_count = delivery_count_,
                             .link_credit = credit_,
                             .drain = false,
                             .properties = amqp10::Value::of(properties)});
}

}  // namespace coney
