#include "tests/sim/cluster/protocols/stomp_session.h"

namespace coney::sim::cluster {
namespace {

// The receipt of a SEND is its number.
constexpr const char* kCallReceipt = "call";

stomp::Headers send_headers(const Outgoing& message) {
  stomp::Headers headers;
  headers["destination"] = message.exchange.empty()
                               ? fmt::format("/amq/queue/{}", message.key)
                               : fmt::format("/exchange/{}/{}", message.exchange, message.key);
  if (message.is_persistent) headers["persistent"] = "true";
  if (message.priority != 0) headers["priority"] = std::to_string(message.priority);
  if (message.time_to_live_ms) headers["expiration"] = std::to_string(*message.time_to_live_ms);
  if (message.delay_ms) headers["x-delay"] = std::to_string(*message.delay_ms);
  if (message.filter_value) headers["x-stream-filter-value"] = *message.filter_value;
  for (const auto& [name, text] : message.labels) headers[name] = text;
  if (message.deduplication_key) headers["x-deduplication-header"] = *message.deduplication_key;
  return headers;
}

// STOMP cannot name an age.
std::string offset_header(const StreamStart& start) {
  using enum StreamStart::Kind;
  const std::int64_t wall_seconds = os::this_machine().wall_clock() / 1s;
  if (start.kind == kOffset) return fmt::format("offset={}", start.value);
  if (start.kind == kAge) return fmt::format("timestamp={}", wall_seconds - start.value);
  if (start.kind == kTime) return fmt::format("timestamp={}", start.value);
  return start.kind == kFirst ? "first" : start.kind == kLast ? "last" : "next";
}

// Returns the code with which AMQP 0-9-1 reports the same, or 0.
int reply_code_of(const stomp::Frame& error) {
  static const std::map<std::string, int> kCodes{{"access_refused", 403},
                                                 {"not_found", 404},
                                                 {"precondition_failed", 406},
                                                 {"Message rejected", 406},
                                                 {"internal_error", 541}};
  const auto found = kCodes.find(error.header("message"));
  return found == kCodes.end() ? 0 : found->second;
}

}  // namespace

StompSession::StompSession(const World& world, Node& node)
    : Connection(node, 61613), world_(world) {
  add_proxy_header();
  await("CONNECT", [this] { return is_answered_; });
}

// An alarm on any node may block a publisher, and STOMP does not tell the client of that.
Time StompSession::excused_until() const {
  return published_ != 0 ? world_.disturbed.last_held() : Connection::excused_until();
}

void StompSession::call(std::string_view command, stomp::Headers headers) {
  headers["receipt"] = kCallReceipt;
  protocol_.send(command, headers);
  is_answered_ = false;
  await(command, [this] { return is_answered_; });
}

void StompSession::begin_transactions() {
  is_in_transaction_ = true;
  protocol_.send("BEGIN", {{"transaction", "t"}});
}

void StompSession::end_transaction(std::string_view command) {
  call(command, {{"transaction", "t"}});
  begin_transactions();
}

std::uint64_t StompSession::publish(const Outgoing& message) {
  stomp::Headers headers = send_headers(message);
  ++published_;
  if (wants_receipts_) headers["receipt"] = std::to_string(published_);
  if (is_in_transaction_) headers["transaction"] = "t";
  protocol_.send("SEND", headers, message.body);
  return published_;
}

void StompSession::limit_unsettled(std::uint16_t most, [[maybe_unused]] bool is_shared) {
  assert(!is_shared);
  prefetch_ = most;
}

void StompSession::subscribe(const Subscription& subscription, MessageHandler delivered) {
  assert(!subscription.is_exclusive && !subscription.ends_at_failover && !is_in_transaction_);
  delivered_ = std::move(delivered);
  // Settling removes nothing from a stream, so its reader can use the cumulative mode.
  acks_cumulatively_ = subscription.start.has_value();
  stomp::Headers headers{{"id", "s"},
                         {"ack", acks_cumulatively_ ? "client" : "client-individual"},
                         {"destination", fmt::format("/amq/queue/{}", subscription.queue)}};
  if (subscription.is_presettled) headers["ack"] = "auto";
  if (prefetch_ != 0) headers["prefetch-count"] = std::to_string(prefetch_);
  if (subscription.priority) headers["x-priority"] = std::to_string(*subscription.priority);
  if (subscription.start) headers["x-stream-offset"] = offset_header(*subscription.start);
  if (subscription.filter) headers["x-stream-filter"] = *subscription.filter;
  call("SUBSCRIBE", std::move(headers));
}

void StompSession::unsubscribe() {
  if (!was_cancelled_) call("UNSUBSCRIBE", {{"id", "s"}});
}

void StompSession::settle(std::uint64_t tag, Verdict verdict) {
  const auto found = unsettled_.find(tag);
  if (found == unsettled_.end()) return;  // A cumulative settlement has covered it.
  stomp::Headers headers{{"id", found->second}};
  unsettled_.erase(acks_cumulatively_ ? unsettled_.begin() : found, std::next(found));
  if (was_cancelled_) return;
  if (verdict == Verdict::kReject) headers["requeue"] = "false";
  protocol_.send(verdict == Verdict::kAck ? "ACK" : "NACK", headers);
}

void StompSession::ack_up_to(std::uint64_t tag) {
  if (acks_cumulatively_) return settle(tag, Verdict::kAck);
  while (!unsettled_.empty() && unsettled_.begin()->first <= tag) {
    settle(unsettled_.begin()->first, Verdict::kAck);
  }
}

bool StompSession::take_frame() {
  std::optional<stomp::Frame> frame = protocol_.take_frame();
  if (!frame) return false;
  const std::string receipt = frame->header("receipt-id");
  if (frame->command == "MESSAGE") {
    take_message(std::move(*frame));
  } else if (frame->command == "ERROR") {
    take_error(*frame);
  } else if (frame->command == "CONNECTED" || receipt == kCallReceipt) {
    is_answered_ = true;
  } else {
    confirmed_(std::stoull(receipt), false, true);
  }
  return true;
}

void StompSession::take_message(stomp::Frame frame) {
  Received received{++last_tag_, frame.header("redelivered") == "true", std::move(frame.body)};
  if (frame.headers.contains("ack")) unsettled_[received.tag] = frame.header("ack");
  if (acks_cumulatively_) received.offset = std::stoll(frame.header("x-stream-offset"));
  if (delivered_) delivered_(received);
}

void StompSession::take_error(const stomp::Frame& frame) {
  const std::string receipt = frame.header("receipt-id");
  if (frame.header("message") == "Server cancelled subscription") {
    was_cancelled_ = true;
  } else if (!receipt.empty() && receipt != kCallReceipt) {
    confirmed_(std::stoull(receipt), false, false);
  } else {
    end({reply_code_of(frame), frame.header("message") + ": " + frame.body});
  }
}

}  // namespace coney::sim::cluster
