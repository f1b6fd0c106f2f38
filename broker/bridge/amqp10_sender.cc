#include "broker/bridge/amqp10_sender.h"

#include <array>
#include <cassert>

#include "protocols/amqp10/outcome.h"

namespace coney {
namespace {

constexpr std::size_t kMostUnsettledSends = 65'536;

}  // namespace

Amqp10Sender::Amqp10Sender(Amqp10Framer& framer, const amqp10::Attach& attach,
                           SessionListener& listener)
    : Amqp10Link(framer, attach),
      listener_(listener),
      sends_settled_(attach.snd_settle_mode == amqp10::kSendsSettled) {}

void Amqp10Sender::on(const amqp10::Attach& attach) {
  answered(attach.handle, attach.target);
  max_message_size_ = attach.max_message_size.value_or(0);
}

void Amqp10Sender::on(const amqp10::Flow& flow) {
  if (flow.link_credit)
    credit_ = left_of_grant(*flow.link_credit, flow.delivery_count.value_or(0), delivery_count_);
  drains_ = flow.drain == true;
  if (flow.echo == true) owes_flow_ = true;
}

// ---- transfers ----

bool Amqp10Sender::may_send() const {
  return is_attached() && credit_ != 0 && framer_.has_window() && !is_in_a_message() &&
         unsettled_.size() < kMostUnsettledSends;
}

void Amqp10Sender::send(PublishSequence sequence, std::string_view payload) {
  assert(may_send());
  if (max_message_size_ != 0 && payload.size() > max_message_size_) {
    refusal_ = "a message of " + std::to_string(payload.size()) +
               " bytes exceeds the server's limit of " + std::to_string(max_message_size_);
    return listener_.on_confirm(sequence, false, false);
  }
  const std::int64_t id = framer_.take_delivery_id();
  if (!sends_settled_) unsettled_.emplace_hint(unsettled_.end(), id, sequence);
  ++delivery_count_;
  --credit_;
  std::array<char, sizeof(std::uint32_t)> tag{};
  amqp::wire::store(tag.data(), static_cast<std::uint32_t>(id));
  framer_.send_transfer({.handle = handle_,
                         .delivery_id = static_cast<std::uint32_t>(id),
                         .delivery_tag = std::string_view(tag.data(), tag.size()),
                         .message_format = 0,
                         .settled = sends_settled_},
                        payload);
  rest_ = payload;
  send_rest();
  if (is_in_a_message()) rest_ = kept_.assign(rest_);
}

void Amqp10Sender::send_rest() {
  while (is_attached() && is_in_a_message() && framer_.has_window())
    framer_.send_transfer({.handle = handle_, .settled = sends_settled_}, rest_);
  if (!is_in_a_message() && !kept_.empty()) std::string().swap(kept_);
}

void Amqp10Sender::end_turn() {
  if (!is_attached() || framer_.is_congested()) return;
  if (drains_ && !is_in_a_message()) {
    delivery_count_ += std::exchange(credit_, 0);
    drains_ = false;
    return send_flow(true);
  }
  if (owes_flow_) send_flow();
}

// ---- outcomes ----

std::optional<std::string> Amqp10Sender::refusal_in(const amqp10::Disposition& disposition) {
  const amqp10::Value& state = disposition.state;
  if (state.is_described_as(amqp10::Accepted::kDescriptor)) return "";
  if (state.is_described_as(amqp10::Rejected::kDescriptor)) {
    return "the server has rejected a message" +
           servers_reason(
               amqp10::decode<amqp10::Rejected>(state).value_or(amqp10::Rejected{}).error);
  }
  if (state.is_described_as(amqp10::Released::kDescriptor))
    return "the server has released a message, perhaps because no queue is bound to the address";
  if (state.is_described_as(amqp10::Modified::kDescriptor))
    return "the server has returned a message with the outcome modified";
  if (disposition.settled) return "the server has settled a message without accepting it";
  return std::nullopt;
}

void Amqp10Sender::on(const amqp10::Disposition& disposition) {
  const std::optional<std::string> refusal = refusal_in(disposition);
  if (!refusal) return;
  const std::int64_t next = framer_.next_delivery_id();
  const std::int64_t first =
      next + amqp10::distance(static_cast<std::uint32_t>(next), disposition.first);
  const std::int64_t last =
      first + amqp10::distance(disposition.first, disposition.last.value_or(disposition.first));
  auto each = unsettled_.lower_bound(first);
  if (each == unsettled_.end() || each->first > last) return;
  if (!refusal->empty()) refusal_ = *refusal;
  for (; each != unsettled_.end() && each->first <= last; each = unsettled_.erase(each))
    listener_.on_confirm(each->second, false, refusal->empty());
  if (disposition.settled) return;
  framer_.send(amqp10::Disposition{.role = amqp10::kSender,
                                   .first = disposition.first,
                                   .last = disposition.last,
                                   .settled = true});
}

}  // namespace coney
