#include "broker/protocols/amqp10/incoming_link.h"

#include <fmt/format.h>

#include "broker/protocols/amqp10/amqp10_session.h"

namespace coney {

namespace condition = amqp10::condition;

IncomingLink::IncomingLink(Amqp10Session& session, LinkTerms terms, LinkTarget target,
                           std::uint32_t delivery_count, std::uint32_t serial)
    : AttachedLink(session, std::move(terms)),
      target_(std::move(target)),
      serial_(serial),
      full_credit_(session.scope().config().amqp10.max_link_credit) {
  delivery_count_ = delivery_count;
  credit_ = full_credit_;
  send_flow();
}

LinkState IncomingLink::describe() const {
  LinkState state = AttachedLink::describe();
  state.unconfirmed = unconfirmed_;
  return state;
}

// ---- transfers ----

void IncomingLink::take(const amqp10::Transfer& transfer, std::string_view payload) {
  if (!parts_ && !begin_delivery(transfer)) return;
  if (transfer.aborted == true) return drop_parts();
  if (parts_ || transfer.more == true) return take_part(transfer, payload);
  if (!fits(payload.size())) return;
  pass_on({transfer.delivery_id.value_or(0), transfer.settled == true,
           transfer.delivery_tag.value_or(""), payload});
}

// Returns false if the link has ended.
bool IncomingLink::begin_delivery(const amqp10::Transfer& transfer) {
  if (credit_ == 0) [[unlikely]] {
    session_.detacher().detach(*this,
                               {condition::kTransferLimitExceeded, "the link has no credit"});
    return false;
  }
  if (!transfer.delivery_id) [[unlikely]] {
    session_.detacher().detach(
        *this, {condition::kInvalidField, "a delivery begins without a delivery-id"});
    return false;
  }
  constexpr amqp10::Descriptor kTransactionalState{0x34, "amqp:transactional-state:list"};
  if (transfer.resume == true ||
      (!transfer.state.is_null() && transfer.state.is_described_as(kTransactionalState)))
      [[unlikely]] {
    session_.detacher().detach(*this, {condition::kNotImplemented,
                                       "transactions and resumed deliveries are not supported"});
    return false;
  }
  --credit_;
  ++delivery_count_;
  if (needs_credit()) session_.links().wake(*this);
  return true;
}

void IncomingLink::take_part(const amqp10::Transfer& transfer, std::string_view payload) {
  if (!parts_) {
    parts_ = Parts{.id = transfer.delivery_id.value_or(0),
                   .tag = std::string(transfer.delivery_tag.value_or(""))};
  }
  if (transfer.delivery_id.value_or(parts_->id) != parts_->id) {
    return session_.detacher().detach(
        *this, {condition::kInvalidField, "the delivery-id has changed before the last transfer"});
  }
  if (!fits(parts_->payload.size() + payload.size()) || !session_.count_part(payload.size()))
    return;
  parts_->settled = parts_->settled || transfer.settled == true;
  parts_->payload.append(payload);
  if (transfer.more == true) return;
  const Parts whole = std::move(*parts_);
  session_.uncount_parts(whole.payload.size());
  parts_.reset();
  pass_on({whole.id, whole.settled, whole.tag, whole.payload});
}

void IncomingLink::drop_parts() {
  if (parts_) session_.uncount_parts(parts_->payload.size());
  parts_.reset();
}

// RabbitMQ ends the whole session.
bool IncomingLink::fits(std::size_t size) {
  if (size <= terms_.max_message_size) [[likely]]
    return true;
  session_.fail({condition::kMessageSizeExceeded,
                 fmt::format("message size ({} bytes) > maximum message size ({} bytes)", size,
                             terms_.max_message_size)});
  return false;
}

void IncomingLink::pass_on(const IncomingDelivery& delivery) {
  if (terms_.send_mode == (delivery.settled ? amqp10::kSendsUnsettled : amqp10::kSendsSettled)) {
    return session_.detacher().detach(
        *this, {condition::kInvalidField,
                fmt::format("sender settle mode is '{}' but transfer settled flag is interpreted "
                            "as being '{}'",
                            delivery.settled ? "unsettled" : "settled", delivery.settled)});
  }
  if (target_.kind == LinkTarget::Kind::kManagement)
    return session_.management().take(*this, delivery);
  session_.publisher().publish(*this, delivery);
}

// ---- credit ----

void IncomingLink::count_confirmed(std::size_t size) {
  assert(unconfirmed_ != 0);
  --unconfirmed_;
  unconfirmed_bytes_ -= size;
  if (needs_credit()) session_.links().wake(*this);
}

// A slow queue stops only its own publishers. Small messages may run further ahead than the credit,
// so that many of them share a sync of the disk.
bool IncomingLink::needs_credit() const {
  constexpr std::uint64_t kBytesAhead = std::uint64_t{1} << 20;
  return credit_ <= full_credit_ / 2 &&
         (unconfirmed_ < full_credit_ || unconfirmed_bytes_ < kBytesAhead);
}

void IncomingLink::go_on() {
  if (!needs_credit()) return;
  credit_ = full_credit_;
  send_flow();
}

// A sender may give up credit by advancing its delivery-count.
void IncomingLink::take_flow(const amqp10::Flow& flow) {
  const std::int32_t skipped =
      amqp10::distance(delivery_count_, flow.delivery_count.value_or(delivery_count_));
  if (skipped > 0 && !parts_) {
    delivery_count_ += static_cast<std::uint32_t>(skipped);
    credit_ -= std::min(credit_, static_cast<std::uint32_t>(skipped));
    session_.links().wake(*this);
  }
  if (flow.echo == true) send_flow();
}

void IncomingLink::send_flow() {
  session_.wire().send_flow(
      {.handle = handle(), .delivery_count = delivery_count_, .link_credit = credit_});
}

}  // namespace coney
