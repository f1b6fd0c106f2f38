#include "broker/bridge/amqp10_receiver.h"

#include <algorithm>

#include "broker/bridge/amqp10_payload.h"
#include "protocols/amqp10/outcome.h"

namespace coney {

Amqp10Receiver::Amqp10Receiver(Amqp10Framer& framer, const amqp10::Attach& attach,
                               SessionListener& listener)
    : Amqp10Link(framer, attach),
      listener_(listener),
      max_message_size_(attach.max_message_size.value_or(0)) {}

void Amqp10Receiver::on(const amqp10::Attach& attach) {
  answered(attach.handle, attach.source);
  delivery_count_ = attach.initial_delivery_count.value_or(0);
}

// ---- credit ----

// A sender gives credit back by advancing its count. Within a message, senders count differently.
void Amqp10Receiver::on(const amqp10::Flow& flow) {
  if (flow.echo == true) owes_flow_ = true;
  const std::int32_t skipped =
      amqp10::distance(delivery_count_, flow.delivery_count.value_or(delivery_count_));
  if (skipped > 0 && !arriving_) use_credit(static_cast<std::uint32_t>(skipped));
}

void Amqp10Receiver::use_credit(std::uint32_t count) {
  delivery_count_ += count;
  credit_ -= std::min(credit_, count);
  tolerated_ -= std::min(tolerated_, count);
}

void Amqp10Receiver::grant(std::uint64_t most, std::uint32_t prefetch) {
  const std::uint64_t room = prefetch - std::min<std::uint64_t>(prefetch, unsettled_.size());
  const auto wanted = static_cast<std::uint32_t>(std::min(most, room));
  const bool is_enough = credit_ <= wanted && credit_ >= wanted - wanted / 2;
  if (is_enough || !is_attached() || framer_.is_congested()) return;
  credit_ = wanted;
  tolerated_ = std::max(tolerated_, credit_);
  send_flow();
}

void Amqp10Receiver::end_turn() {
  if (owes_flow_ && is_attached() && !framer_.is_congested()) send_flow();
}

// ---- transfers ----

std::optional<amqp10::Error> Amqp10Receiver::on(const amqp10::Transfer& transfer,
                                                std::string_view payload) {
  using namespace amqp10::condition;
  if (!arriving_) {
    if (!transfer.delivery_id) return amqp10::Error{kInvalidField, "a delivery has no id"};
    if (tolerated_ == 0) return amqp10::Error{kTransferLimitExceeded, "a delivery has no credit"};
    arriving_ = Arriving{*transfer.delivery_id, transfer.message_format.value_or(0)};
  }
  Arriving& delivery = *arriving_;
  if (transfer.delivery_id.value_or(delivery.id) != delivery.id)
    return amqp10::Error{kInvalidField, "a delivery began before the previous one was complete"};
  if (delivery.payload.size() + payload.size() > max_message_size_)
    return amqp10::Error{kMessageSizeExceeded, "a message is too large"};
  if (transfer.settled == true) delivery.is_settled = true;
  const bool is_aborted = transfer.aborted == true, is_last = is_aborted || transfer.more != true;
  if (!is_last || !delivery.payload.empty()) payload = delivery.payload.append(payload);
  if (!is_last) return std::nullopt;
  use_credit(1);
  if (!is_aborted) deliver(delivery, payload);
  arriving_.reset();
  return std::nullopt;
}

void Amqp10Receiver::deliver(const Arriving& delivery, std::string_view payload) {
  if (!delivery.is_settled) unsettled_.emplace_hint(unsettled_.end(), ++last_tag_, delivery.id);
  listener_.on_delivery(delivery.is_settled ? 0 : last_tag_, false,
                        carry_payload(payload, delivery.format));
}

// ---- outcomes ----

void Amqp10Receiver::accept(DeliveryTag tag, bool multiple) {
  settle(multiple ? unsettled_.begin() : unsettled_.lower_bound(tag), unsettled_.upper_bound(tag),
         amqp10::encoded(amqp10::Accepted{}));
}

void Amqp10Receiver::release_all() {
  settle(unsettled_.begin(), unsettled_.end(), amqp10::encoded(amqp10::Released{}));
}

// One disposition covers each run of consecutive ids.
void Amqp10Receiver::settle(Unsettled::iterator from, Unsettled::iterator to,
                            std::string_view outcome) {
  while (from != to) {
    const std::uint32_t first = from->second;
    std::uint32_t next = first;
    for (; from != to && from->second == next; from = unsettled_.erase(from)) ++next;
    framer_.send(amqp10::Disposition{.role = amqp10::kReceiver,
                                     .first = first,
                                     .last = next - 1,
                                     .settled = true,
                                     .state = amqp10::Value::of(outcome)});
  }
}

}  // namespace coney
