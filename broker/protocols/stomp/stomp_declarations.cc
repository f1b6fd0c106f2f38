#include "broker/protocols/stomp/stomp_declarations.h"

#include <openssl/evp.h>

#include <cassert>
#include <span>

#include "broker/access/rules/declared_name.h"
#include "broker/protocols/stomp/stomp_answers.h"
#include "protocols/limits.h"

namespace coney {
namespace {

constexpr std::string_view kSubscriptionQueuePrefix = "stomp-subscription-";

using ArgumentValue = std::optional<amqp::Value>;

ArgumentValue text_argument(std::string_view text) {
  return amqp::Value::text(text);
}

ArgumentValue number_argument(std::string_view text) {
  const auto number = stomp::parse_number<std::int64_t>(text);
  return number ? ArgumentValue(amqp::Value::int64(*number)) : std::nullopt;
}

ArgumentValue flag_argument(std::string_view text) {
  const auto flag = stomp::parse_flag(text);
  return flag ? ArgumentValue(amqp::Value::boolean(*flag)) : std::nullopt;
}

ArgumentValue list_argument(std::string_view text) {
  amqp::Array items;
  for (const std::string_view item : stomp::split_list(text))
    items.push_back(amqp::Value::text(item));
  return amqp::Value::array(std::move(items));
}

// The consumer checks any other text, such as `first`.
ArgumentValue offset_argument(std::string_view text) {
  constexpr std::string_view kOffset = "offset=", kTime = "timestamp=";
  if (text.starts_with(kOffset)) return number_argument(text.substr(kOffset.size()));
  if (!text.starts_with(kTime)) return text_argument(text);
  const auto seconds = stomp::parse_number<std::uint64_t>(text.substr(kTime.size()));
  return seconds ? ArgumentValue(amqp::Value::timestamp(*seconds)) : std::nullopt;
}

struct ArgumentHeader {
  std::string_view name;
  ArgumentValue (*read)(std::string_view);
  std::string_view wanted = "a number";
};

constexpr ArgumentHeader kQueueHeaders[] = {
    {"x-dead-letter-exchange", text_argument, "a text"},
    {"x-dead-letter-routing-key", text_argument, "a text"},
    {"x-expires", number_argument},
    {"x-max-age", text_argument, "a text"},
    {"x-max-length", number_argument},
    {"x-max-length-bytes", number_argument},
    {"x-max-priority", number_argument},
    {"x-message-ttl", number_argument},
    {"x-queue-type", text_argument, "a text"},
    {"x-stream-filter-size-bytes", number_argument},
    {"x-stream-max-segment-size-bytes", number_argument},
};

constexpr ArgumentHeader kConsumerHeaders[] = {
    {"x-priority", number_argument},
    {"x-stream-filter", list_argument, "a list"},
    {"x-stream-match-unfiltered", flag_argument, "true or false"},
    {"x-stream-offset", offset_argument, "first, last, next, offset=N or timestamp=N"},
};

std::optional<stomp::Error> read_arguments(const stomp::Frame& frame,
                                           std::span<const ArgumentHeader> known,
                                           amqp::Table& arguments) {
  for (const ArgumentHeader& header : known) {
    const auto text = frame.find(header.name);
    if (!text) continue;
    if (text->size() > limit::kArgumentHeader)
      return malformed_stomp_header(header.name, "shorter");
    ArgumentValue value = header.read(*text);
    if (!value) return malformed_stomp_header(header.name, header.wanted);
    arguments.append(std::string(header.name), std::move(*value));
  }
  return std::nullopt;
}

// RabbitMQ also reads `persistent` on SEND, where `persistent:false` gives the sender an exclusive
// queue that no consumer can reach.
std::optional<bool> stomp_durability(const stomp::Frame& frame) {
  const auto durable = frame.flag("durable");
  return durable || frame.command == stomp::Command::kSend ? durable : frame.flag("persistent");
}

struct QueueDefaults {
  bool durable, exclusive, auto_delete;  // The last two apply to a durable queue.
};

std::optional<stomp::Error> describe_queue(const stomp::Frame& frame, QueueDefaults defaults,
                                           QueueRecord& queue) {
  const bool durable = stomp_durability(frame).value_or(defaults.durable);
  queue.exclusive = frame.flag("exclusive").value_or(defaults.exclusive || !durable);
  queue.auto_delete = frame.flag("auto-delete").value_or(defaults.auto_delete || !durable);
  queue.durable = durable && !queue.exclusive;  // An exclusive queue ends with its connection.
  return read_arguments(frame, kQueueHeaders, queue.arguments);
}

// Appends a list of bytes in Erlang's external term format.
void append_erlang_string(std::string& out, std::string_view text) {
  assert(text.size() <= UINT16_MAX);
  amqp::Encoder encoder(out);
  encoder.u8(text.empty() ? 'j' : 'k');
  if (!text.empty()) encoder.u16(static_cast<std::uint16_t>(text.size()));
  encoder.bytes(text);
}

}  // namespace

bool is_durable_subscription(const stomp::Frame& frame) {
  return stomp_durability(frame) == true;
}

std::optional<stomp::Error> describe_named_queue(const stomp::Frame& frame, QueueRecord& queue) {
  return describe_queue(frame, {.durable = true, .exclusive = false, .auto_delete = false}, queue);
}

std::optional<stomp::Error> describe_subscription_queue(const stomp::Frame& frame, bool is_topic,
                                                        std::string_view key, QueueRecord& queue) {
  if (const auto name = frame.find("x-queue-name")) {
    queue.name = without_line_ends(*name);
    if (queue.name.empty() || name->size() > UINT8_MAX || !amqp::is_utf8(*name))
      return malformed_stomp_header("x-queue-name", "UTF-8 of 1 to 255 bytes");
  } else if (is_durable_subscription(frame)) {
    queue.name = durable_subscription_queue(key, frame.find("id").value_or(""));
  } else {
    queue.name = std::string(kSubscriptionQueuePrefix) + random_name();
  }
  return describe_queue(frame, {.durable = false, .exclusive = !is_topic, .auto_delete = true},
                        queue);
}

std::string durable_subscription_queue(std::string_view routing_key, std::string_view id) {
  std::string pair = "\x83h\x02";
  append_erlang_string(pair, routing_key);
  append_erlang_string(pair, id);
  std::array<unsigned char, 16> digest{};
  EVP_Digest(pair.data(), pair.size(), digest.data(), nullptr, EVP_md5(), nullptr);
  return std::string(kSubscriptionQueuePrefix) + name_from(digest);
}

std::optional<stomp::Error> describe_consumer(const stomp::Frame& frame, amqp::Table& arguments) {
  return read_arguments(frame, kConsumerHeaders, arguments);
}

}  // namespace coney
