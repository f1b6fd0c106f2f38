#include "broker/protocols/amqp10/session_wire.h"

#include <fmt/format.h>

#include <algorithm>

#include "broker/config/config.h"

namespace coney {
namespace {

// A transfer is written for each message, so it has one layout, with numbers of four bytes.
constexpr std::string_view kTransferLayout{
    "\x00\x53\x14\xc0\x14\x06"  // The descriptor, and a list of six fields:
    "\x70____"                  // handle,
    "\x70____"                  // delivery-id,
    "\xa0\x04____"              // delivery-tag,
    "\x43__",                   // message-format, settled and more.
    25};
constexpr std::size_t kTransferOverhead = amqp10::kFrameHeaderSize + kTransferLayout.size();

char* store_transfer(char* to, std::uint32_t handle, std::uint32_t id, bool settled, bool more) {
  constexpr std::size_t kHandleAt = 7, kIdAt = 12, kTagAt = 18, kSettledAt = 23, kMoreAt = 24;
  const auto boolean = [](bool value) {
    return static_cast<char>(value ? amqp10::code::kTrue : amqp10::code::kFalse);
  };
  char* const end = amqp::wire::store_bytes(to, kTransferLayout);
  amqp::wire::store(to + kHandleAt, handle);
  amqp::wire::store(to + kIdAt, id);
  amqp::wire::store(to + kTagAt, id);
  to[kSettledAt] = boolean(settled);
  to[kMoreAt] = boolean(more);
  return end;
}

}  // namespace

SessionWire::SessionWire(ClientConnection& connection, std::uint16_t channel,
                         const amqp10::Begin& begin, std::uint32_t frame_size)
    : connection_(connection),
      channel_(channel),
      frame_size_(frame_size),
      handle_max_(std::min(begin.handle_max, connection.shard().config().amqp10.link_max - 1)),
      full_window_(connection.shard().config().amqp10.max_incoming_window),
      next_incoming_id_(begin.next_outgoing_id),
      incoming_window_(connection.flow().alarm_reason().empty() ? full_window_ : 0),
      is_stopped_(incoming_window_ == 0),
      remote_incoming_window_(begin.incoming_window),
      remote_outgoing_window_(begin.outgoing_window) {
  send(amqp10::Begin{.remote_channel = channel,
                     .next_outgoing_id = next_outgoing_id_,
                     .incoming_window = incoming_window_,
                     .outgoing_window = UINT32_MAX,
                     .handle_max = handle_max_});
}

void SessionWire::describe(SessionState& state) const {
  state.channel_number = channel_;
  state.handle_max = handle_max_;
  state.next_incoming_id = next_incoming_id_;
  state.incoming_window = is_stopped_ ? 0 : incoming_window_;
  state.next_outgoing_id = next_outgoing_id_;
  state.remote_incoming_window = remote_incoming_window_;
  state.remote_outgoing_window = remote_outgoing_window_;
}

// ---- flow frames ----

void SessionWire::send_flow(amqp10::Flow flow) {
  if (!is_stopped_) incoming_window_ = full_window_;
  flow.next_incoming_id = next_incoming_id_;
  flow.incoming_window = is_stopped_ ? 0 : incoming_window_;
  flow.next_outgoing_id = next_outgoing_id_;
  flow.outgoing_window = UINT32_MAX;
  send(flow);
}

std::optional<Amqp10Error> SessionWire::take_flow(const amqp10::Flow& flow) {
  const std::uint32_t received = flow.next_incoming_id.value_or(0);
  const std::int32_t on_the_way = amqp10::distance(received, next_outgoing_id_);
  if (on_the_way < 0) {
    return Amqp10Error{amqp10::condition::kWindowViolation,
                       fmt::format("next-incoming-id from FLOW ({}) leads next-outgoing-id ({})",
                                   received, next_outgoing_id_)};
  }
  remote_incoming_window_ =
      flow.incoming_window - std::min(flow.incoming_window, static_cast<std::uint32_t>(on_the_way));
  remote_outgoing_window_ = flow.outgoing_window;
  return std::nullopt;
}

// ---- the client's transfers ----

bool SessionWire::count_transfer() {
  if (!expects_transfer()) return false;
  --incoming_window_;
  ++next_incoming_id_;
  if (remote_outgoing_window_ != 0) --remote_outgoing_window_;
  return true;
}

void SessionWire::renew_window() {
  if (incoming_window_ <= full_window_ / 2 && !is_stopped_) send_flow();
}

void SessionWire::stop_transfers(bool stops) {
  if (std::exchange(is_stopped_, stops) != stops) send_flow();
}

// ---- the broker's transfers ----

void SessionWire::send_delivery(std::uint32_t handle, bool settled,
                                const TransferPayload& payload) {
  assert(can_send() && payload.size() != 0);
  ++next_delivery_;
  std::size_t written = 0;
  while (written != payload.size() && remote_incoming_window_ != 0)
    written += write_transfer(handle, settled, payload, written);
  if (written == payload.size()) return;
  rest_ = Rest{handle,
               settled,
               std::string(payload.front),
               std::string(payload.back),
               payload.body,
               payload.owner ? *payload.owner : MessageRef(),
               written};
}

void SessionWire::send_rest() {
  if (!rest_) return;
  const TransferPayload payload{rest_->front, rest_->body, rest_->back, &rest_->owner};
  while (rest_->written != payload.size() && remote_incoming_window_ != 0)
    rest_->written += write_transfer(rest_->handle, rest_->settled, payload, rest_->written);
  if (rest_->written == payload.size()) rest_.reset();
}

// Writes one frame of the newest delivery, and returns how much of the payload it has taken.
std::size_t SessionWire::write_transfer(std::uint32_t handle, bool settled,
                                        const TransferPayload& payload, std::size_t from) {
  const std::size_t size = std::min(payload.size() - from, frame_size_ - kTransferOverhead);
  const bool is_small = size == payload.size() && size < OutputBuffer::kReferenceFrom;
  const std::size_t at_once = kTransferOverhead + (is_small ? size : 0);
  OutputBuffer& output = connection_.output();
  char* to =
      amqp10::store_frame_header(output.reserve(at_once), kTransferLayout.size() + size, channel_);
  to = store_transfer(to, handle, static_cast<std::uint32_t>(next_delivery_ - 1), settled,
                      from + size != payload.size());
  if (is_small) {
    using amqp::wire::store_bytes;
    store_bytes(store_bytes(store_bytes(to, payload.front), payload.body), payload.back);
  }
  output.commit(at_once);
  if (!is_small) write_part(payload, from, size);
  connection_.output_changed();
  --remote_incoming_window_;
  ++next_outgoing_id_;
  return size;
}

void SessionWire::write_part(const TransferPayload& payload, std::size_t from, std::size_t size) {
  const auto next_of = [&from, &size](std::string_view bytes) {
    const std::size_t skipped = std::min(from, bytes.size());
    bytes = bytes.substr(skipped, size);
    from -= skipped;
    size -= bytes.size();
    return bytes;
  };
  OutputBuffer& output = connection_.output();
  output.append(next_of(payload.front));
  const std::string_view body = next_of(payload.body);
  body.size() < OutputBuffer::kReferenceFrom ? output.append(body)
                                             : output.append_reference(*payload.owner, body);
  output.append(next_of(payload.back));
}

}  // namespace coney
