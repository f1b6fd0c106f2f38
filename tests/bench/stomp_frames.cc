#include "tests/bench/stomp_frames.h"

#include "amqp/table.h"
#include "protocols/stomp/destination.h"
#include "protocols/stomp/frame_reader.h"
#include "tests/bench/failure.h"

namespace bench {
namespace {

constexpr std::string_view kSendWithReceipt = "SEND\nreceipt:";

// The generator's bodies have no NUL, so a frame ends at the first one.
template <typename Take>
std::size_t scan_stomp(std::string_view bytes, std::string_view command, const Take& take) {
  for (std::string_view left = bytes;;) {
    left.remove_prefix(stomp::padding_size(left));
    const std::size_t end = left.find('\0');
    if (end == std::string_view::npos) return bytes.size() - left.size();
    const std::string_view frame = left.substr(0, end);
    if (!frame.starts_with(command)) throw Failure("the broker sent {:?}", frame.substr(0, 300));
    take(frame);
    left.remove_prefix(end);
  }
}

// `start` is a line end, the header's name and a colon.
std::string_view header_behind(std::string_view frame, std::string_view start) {
  const std::size_t at = frame.find(start);
  if (at == std::string_view::npos) throw Failure("a frame lacks the header {}", start.substr(1));
  frame.remove_prefix(at + start.size());
  return frame.substr(0, frame.find('\n'));
}

// REQUIRES: the values of the headers are text.
void append_stomp_properties(std::string& out, const amqp::PropertyList& properties) {
  const auto append = [&out](std::string_view name, std::optional<std::string_view> value) {
    if (value) stomp::append_header(out, name, *value);
  };
  append("content-type", properties.content_type);
  append("amqp-message-id", properties.message_id);
  append("correlation-id", properties.correlation_id);
  append("expiration", properties.expiration);
  if (properties.timestamp) append("timestamp", kStompNumber);
  if (properties.priority) append("priority", std::to_string(*properties.priority));
  if (properties.delivery_mode == 2) append("persistent", "true");
  const amqp::Table headers = amqp::decode_table(properties.headers.value_or("")).value();
  for (const auto& [name, value] : headers) append(name, *value.as_string());
}

}  // namespace

void store_stomp_number(char* to, std::uint32_t number) {
  for (std::size_t at = kStompNumber.size(); at-- != 0; number /= 10)
    to[at] = static_cast<char>('0' + number % 10);
}

void append_send(std::string& out, const PublishForm& form, std::string_view routing_key,
                 const amqp::PropertyList& properties, std::string_view body) {
  out += "SEND\n";
  if (!form.is_settled) stomp::append_header(out, "receipt", std::string(kStompNumber.size(), '0'));
  std::string destination = form.exchange.empty() ? "/amq" : "";
  stomp::append_destination(destination, form.exchange, routing_key, "amq.topic");
  stomp::append_header(out, "destination", destination);
  append_stomp_properties(out, properties);
  stomp::end_headers(out, body.size());
  out.append(body) += '\0';
}

void number_send(char* frame, std::uint32_t number) {
  if (std::string_view(frame, kSendWithReceipt.size()) == kSendWithReceipt)
    store_stomp_number(frame + kSendWithReceipt.size(), number);
}

std::size_t scan_receipts(std::string_view bytes, ConfirmWindow& window, Counters& counters) {
  return scan_stomp(bytes, "RECEIPT\n", [&](std::string_view frame) {
    const std::string_view id = header_behind(frame, "\nreceipt-id:");
    const auto number = stomp::parse_number<std::uint64_t>(id);
    if (!number || window.confirm(*number + 1, false) != 1)
      throw Failure("a receipt has the unexpected id {}", id);
    add(counters.confirmed, 1);
  });
}

std::string StompReceiver::subscription(const std::string& queue, std::uint16_t prefetch) const {
  std::string destination = "/amq";
  stomp::append_destination(destination, "", queue, "amq.topic");
  const char* const acknowledged = ack_every_ == 1 ? "client-individual" : "client";
  return stomp::encode_frame("SUBSCRIBE", {{"id", queue},
                                           {"destination", destination},
                                           {"ack", ack_every_ == 0 ? "auto" : acknowledged},
                                           {"prefetch-count", std::to_string(prefetch)}});
}

std::size_t StompReceiver::scan(std::string_view bytes, std::string& output,
                                std::uint64_t& delivered) {
  return scan_stomp(bytes, "MESSAGE\n", [&](std::string_view frame) {
    ++delivered;
    if (ack_every_ == 0 || ++unacked_ < ack_every_) return;
    unacked_ = 0;
    output.append("ACK\nid:").append(header_behind(frame, "\nack:")).append("\n\n") += '\0';
  });
}

}  // namespace bench
