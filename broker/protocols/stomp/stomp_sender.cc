#include "broker/protocols/stomp/stomp_sender.h"

#include <fmt/format.h>

#include "amqp/methods.h"
#include "broker/access/rules/declared_name.h"

namespace coney {

std::variant<stomp::Destination, stomp::Error> stomp_destination_of(const stomp::Frame& frame) {
  using Kind = stomp::Destination::Kind;
  const auto text = frame.find("destination");
  if (!text) return missing_stomp_header(frame, "destination");
  auto result = stomp::parse_destination(*text);
  auto* destination = std::get_if<stomp::Destination>(&result);
  if (!destination) return result;
  const bool is_declared = destination->kind == Kind::kQueue;
  if (is_declared) destination->key = without_line_ends(destination->key);
  if (destination->kind == Kind::kTempQueue || (is_declared && destination->key.empty())) {
    return stomp::Error{
        "Invalid destination",
        fmt::format("'{}' is not a valid destination for '{}'\n", *text, frame.name)};
  }
  return result;
}

// ---- what has to exist first ----

void StompSender::send(const stomp::Frame& frame) {
  if (!read(frame)) return;
  const bool declares = needs_queue();
  if (!declares && !temporary_reply_to()) [[likely]]
    return publish(frame);
  channel_.end_publishing();
  const Kept kept = std::make_shared<const stomp::KeptFrame>(frame);
  if (!declares) return prepare_reply_queue(kept);
  queues_.declare(frame, destination_.key, [this, kept] { prepare_reply_queue(kept); });
}

// Fills destination_ and message_, or tells the client and returns false.
bool StompSender::read(const stomp::Frame& frame) {
  auto error = read_destination(frame);
  if (!error) error = message_.read(frame, channel_.scope().config().frame_max);
  if (error) answers_.refuse(*error);
  return !error;
}

std::optional<stomp::Error> StompSender::read_destination(const stomp::Frame& frame) {
  const std::string_view text = frame.find("destination").value_or("");
  if (!text.empty() && text == destination_text_) return std::nullopt;
  destination_text_.clear();
  auto result = stomp_destination_of(frame);
  if (auto* error = std::get_if<stomp::Error>(&result)) return std::move(*error);
  destination_text_ = text;
  destination_ = std::move(std::get<stomp::Destination>(result));
  if (destination_.kind == stomp::Destination::Kind::kTopic)
    destination_.exchange = channel_.scope().config().stomp.topic_exchange;
  channel_.router().destination_changes();
  return std::nullopt;
}

bool StompSender::needs_queue() {
  return destination_.kind == stomp::Destination::Kind::kQueue &&
         !queues_.is_declared(destination_.key);
}

std::optional<std::string_view> StompSender::temporary_reply_to() const {
  const auto reply_to = message_.properties().reply_to;
  return reply_to && reply_to->starts_with(stomp::kTempQueuePrefix) ? reply_to : std::nullopt;
}

void StompSender::prepare_reply_queue(const Kept& kept) {
  if (!read(kept->frame())) return;
  const auto temporary = temporary_reply_to();
  if (temporary && !amqp::is_utf8(*temporary))
    return answers_.refuse(malformed_stomp_header("reply-to", "UTF-8"));
  if (!temporary || queues_.find_temporary(*temporary)) return resume(kept);
  queues_.open_temporary(*temporary, [this, kept] { resume(kept); });
}

// Publishes a frame that had to wait. No other frame has been handled meanwhile.
void StompSender::resume(const Kept& kept) {
  if (!read(kept->frame())) return;
  if (const auto temporary = temporary_reply_to()) {
    if (const std::string* queue = queues_.find_temporary(*temporary))
      message_.set_reply_to(*queue);
  }
  publish(kept->frame());
  channel_.end_publishing();
}

// ---- publishing ----

void StompSender::publish(const stomp::Frame& frame) {
  if (transactions_.has_to_hold(frame)) {
    channel_.end_publishing();
    if (transactions_.hold(frame)) answers_.leave_unanswered();  // The receipt follows the COMMIT.
    return;
  }
  choose_confirm();
  const Envelope envelope = envelope_of(frame);
  if (Router& router = channel_.router(); router.finds_known_route(envelope)) {
    router.add(message_.build(envelope.exchange, envelope.routing_key), false);
    return answer();
  }
  check_and_publish(frame, envelope);
  channel_.confirm_later();
}

void StompSender::choose_confirm() {
  const bool is_confirmed = answers_.receipt() || transactions_.commit_receipt();
  if (is_confirmed == is_confirmed_) return;
  is_confirmed_ = is_confirmed;
  channel_.router().select_confirms();
  channel_.router().skip_confirms(!is_confirmed);
}

Envelope StompSender::envelope_of(const stomp::Frame& frame) {
  const bool fits = frame.body.size() <= channel_.scope().config().max_message_size;
  return {.exchange = destination_.exchange,
          .routing_key = destination_.key,
          .properties = &message_.properties(),
          .body_size = frame.body.size(),
          .is_plain = fits && message_.is_plain()};
}

void StompSender::check_and_publish(const stomp::Frame& frame, const Envelope& envelope) {
  ClientScope& client = channel_.scope();
  client.handles(amqp::BasicPublish::kMethod.id);
  channel_.router().publish(envelope, [this, &envelope] {
    if (message_.properties().reply_to == kDirectReplyQueue)
      message_.set_reply_to(channel_.router().reply_address());
    answer();
    return message_.build(envelope.exchange, envelope.routing_key);
  });
  if (!client.rights().has_questions()) return;
  client.rights().ask([this, kept = std::make_shared<const stomp::KeptFrame>(frame)] {
    if (!channel_.closing()) resume(kept);
  });
}

// The Router is certain to get the message, and its confirm cannot come before the next flush.
void StompSender::answer() {
  if (!is_confirmed_) return;
  answers_.count_published();
  answers_.accept_when_confirmed(answers_.published() - 1);
}

}  // namespace coney
