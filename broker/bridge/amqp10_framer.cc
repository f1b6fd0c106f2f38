#include "broker/bridge/amqp10_framer.h"

#include <algorithm>
#include <cassert>

namespace coney {
namespace {

constexpr std::uint32_t kOutgoingWindow = INT32_MAX, kLargestOutgoingFrame = 1 << 20;
constexpr std::size_t kTransferOverhead = 40;  // The frame's header and the performative.
constexpr std::size_t kNoFlowsFrom = std::size_t{1} << 20, kMostServersWords = 500;

}  // namespace

bool Amqp10Framer::is_congested() const {
  return output_.size() >= kNoFlowsFrom;
}

void Amqp10Framer::begin(std::uint32_t servers_max_frame_size) {
  max_frame_size_ =
      std::clamp(servers_max_frame_size, amqp10::kMinMaxFrameSize, kLargestOutgoingFrame);
  send(amqp10::Begin{.incoming_window = kIncomingWindow, .outgoing_window = kOutgoingWindow});
}

void Amqp10Framer::on(const amqp10::Begin& begin) {
  next_incoming_id_ = begin.next_outgoing_id;
  window_ = begin.incoming_window;
}

void Amqp10Framer::on(const amqp10::Flow& flow) {
  window_ =
      left_of_grant(flow.incoming_window, flow.next_incoming_id.value_or(0), next_outgoing_id_);
  if (!flow.handle && flow.echo == true) owes_flow_ = true;
}

void Amqp10Framer::count_incoming_transfer() {
  ++next_incoming_id_;
  if (++incoming_since_flow_ >= kIncomingWindow / 2) owes_flow_ = true;
}

void Amqp10Framer::send_flow(amqp10::Flow flow) {
  flow.next_incoming_id = next_incoming_id_;
  flow.incoming_window = kIncomingWindow;
  flow.next_outgoing_id = next_outgoing_id_;
  flow.outgoing_window = kOutgoingWindow;
  send(flow);
  incoming_since_flow_ = 0;
  owes_flow_ = false;
}

void Amqp10Framer::send_transfer(amqp10::Transfer transfer, std::string_view& payload) {
  assert(has_window());
  const std::string_view part = payload.substr(0, max_frame_size_ - kTransferOverhead);
  payload.remove_prefix(part.size());
  transfer.more = !payload.empty();
  amqp10::append_frame(output_, 0, transfer, part);
  ++next_outgoing_id_;
  --window_;
}

std::string servers_words(std::string_view text) {
  std::string line(text.substr(0, kMostServersWords));
  const bool is_text = amqp::is_utf8(line);
  for (char& each : line) {
    const auto byte = static_cast<unsigned char>(each);
    if (byte < ' ' || byte == 0x7f) each = ' ';
    if (byte > 0x7f && !is_text) each = '?';
  }
  return line;
}

std::string servers_reason(const std::optional<amqp10::Error>& error) {
  if (!error) return "";
  return ": " + servers_words(error->condition) +
         (error->description ? ": " + servers_words(*error->description) : "");
}

}  // namespace coney
