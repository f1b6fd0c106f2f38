#include "broker/model/message/waiting_message.h"

#include <charconv>

#include "broker/model/arguments/value_check.h"
#include "broker/model/message/message_draft.h"
#include "broker/model/message/stored_message.h"

namespace coney {
namespace {

constexpr std::string_view kDelayHeader = "x-delay", kUntilHeader = "x-delayed-until",
                           kForHeader = "x-delayed-for";

}  // namespace

std::int64_t delay_in(std::string_view headers) {
  const amqp::Value value = header_in(headers, kDelayHeader);
  auto delay = static_cast<double>(value.as_integer().value_or(0));
  if (const auto* real = std::get_if<double>(&value.data)) delay = *real;
  if (const std::string* text = value.as_string()) {
    const char* const end = text->data() + text->size();
    if (std::from_chars(text->data(), end, delay).ptr != end) return 0;
  }
  return delay > 0
             ? static_cast<std::int64_t>(std::min(delay, static_cast<double>(kMaxMilliseconds)))
             : 0;
}

Wait wait_of(const Message& waiting) {
  const std::string_view headers = property_list_of(waiting).headers.value_or("");
  Wait wait;
  wait.until =
      static_cast<std::uint64_t>(header_in(headers, kUntilHeader).as_integer().value_or(0));
  if (const amqp::Value queue = header_in(headers, kForHeader); queue.as_string())
    wait.queue = *queue.as_string();
  return wait;
}

MessageRef begin_wait(const Message& message, QueuePurpose purpose, std::uint64_t now) {
  MessageDraft draft(message);
  // A part of this millisecond has passed.
  const std::int64_t delay =
      purpose == QueuePurpose::kDelay ? delay_in(draft.properties.headers.value_or("")) + 1 : 0;
  draft.headers.set(kUntilHeader, amqp::Value::int64(static_cast<std::int64_t>(now) + delay));
  draft.headers.canonicalize();  // a publisher may have sent the key twice
  draft.headers.erase(kForHeader);
  return StoredMessage::as_persistent(draft.finish());
}

MessageRef wait_until(const Message& waiting, std::uint64_t until) {
  MessageDraft draft(waiting);
  draft.headers.set(kUntilHeader, amqp::Value::int64(static_cast<std::int64_t>(until)));
  return StoredMessage::as_persistent(draft.finish());
}

MessageRef wait_for_queue(const Message& waiting, std::string_view queue) {
  MessageDraft draft(waiting);
  draft.headers.set(kForHeader, amqp::Value::text(queue));
  return StoredMessage::as_persistent(draft.finish());
}

MessageRef end_wait(const Message& waiting, QueuePurpose purpose) {
  MessageDraft draft(waiting);
  draft.headers.erase(kUntilHeader);
  draft.headers.erase(kForHeader);
  if (purpose == QueuePurpose::kDelay) {
    const std::int64_t delay = delay_in(draft.properties.headers.value_or(""));
    draft.headers.set(kDelayHeader, amqp::Value{delay <= INT32_MAX ? 'I' : 'l', -delay});
  }
  return draft.finish();
}

}  // namespace coney
