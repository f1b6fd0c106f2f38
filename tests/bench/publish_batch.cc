#include "tests/bench/publish_batch.h"

#include <random>

#include "amqp/table.h"
#include "tests/bench/amqp10_transfer.h"
#include "tests/bench/login.h"
#include "tests/bench/stomp_frames.h"

namespace bench {
namespace {

amqp::PropertyList properties_of(const PublishForm& form, std::minstd_rand& random) {
  amqp::PropertyList properties;
  if (form.persistent) properties.delivery_mode = 2;
  if (form.priorities > 0) {
    const auto levels = static_cast<std::uint64_t>(form.priorities);
    properties.priority = static_cast<std::uint8_t>(random() % levels);
  }
  if (form.expirations.empty()) return properties;
  const std::string& expiration = form.expirations[random() % form.expirations.size()];
  if (!expiration.empty()) properties.expiration = expiration;
  return properties;
}

// Without their length, and not in the order of their names.
std::string headers_with(const std::string& id) {
  amqp::Table table;
  table.set("task", amqp::Value::text("shop.orders.confirm"));
  table.set("id", amqp::Value::text(id));
  table.set("origin", amqp::Value::text("web-1"));
  std::string bytes;
  amqp::encode_table(bytes, table);
  return bytes.substr(4);
}

// renew() overwrites the first group of each id, and the timestamp.
constexpr std::string_view kId = "xxxxxxxx-5c1e-4f0b-9a37-d2b6e41c08f3", kTimestamp = "@@@@@@@@";

std::string headers_of_task() {
  amqp::Table table;
  table.set("lang", amqp::Value::text("py"));
  table.set("task", amqp::Value::text("shop.orders.confirm"));
  for (const char* name : {"id", "root_id", "parent_id", "group"})
    table.set(name, amqp::Value::text(std::string(kId)));
  std::string bytes;
  amqp::encode_table(bytes, table);
  return bytes.substr(4);
}

void add_properties_of_task(amqp::PropertyList& properties) {
  static const std::string headers = headers_of_task();
  properties.content_type = "application/json";
  properties.headers = headers;
  properties.correlation_id = kId;
  properties.message_id = kId;
  properties.timestamp = amqp::wire::load<std::uint64_t>(kTimestamp.data());
}

// Eight letters from 'a' to 'p', one for each four bits.
std::uint64_t letters_of(std::uint32_t number) {
  constexpr std::uint64_t kLowHalves = 0x0F0F0F0F0F0F0F0F, kLetters = 0x6161616161616161;
  return ((std::uint64_t{number} << 28 | number) & kLowHalves) + kLetters;
}

void append_message(std::string& out, const PublishForm& form, std::string_view key,
                    const amqp::PropertyList& properties, std::string_view body) {
  switch (form.protocol) {
    case Protocol::kAmqp091:
      return append_publish(out, 1, form.exchange, key, properties, body, form.frame_max);
    case Protocol::kAmqp10:
      return append_transfer(out, form, key, properties, body);
    case Protocol::kStomp:
      return append_send(out, form, key, properties, body);
  }
}

}  // namespace

void append_publish(std::string& out, std::uint16_t channel, std::string_view exchange,
                    std::string_view routing_key, const amqp::PropertyList& properties,
                    std::string_view body, std::uint32_t frame_max) {
  amqp::BasicPublish publish;
  publish.exchange = exchange;
  publish.routing_key = routing_key;
  append_method(out, channel, publish);
  std::string header;
  amqp::encode_content_header(header, body.size(), properties);
  amqp::append_frame(out, amqp::FrameType::kHeader, channel, header);
  amqp::append_body_frames(out, channel, body, frame_max);
}

PublishBatch::PublishBatch(const PublishForm& form, std::size_t bytes) : protocol_(form.protocol) {
  const std::string longest(std::max(form.body_size, form.largest_body_size), 'x');
  std::uniform_int_distribution<std::size_t> body_size(form.body_size, longest.size());
  std::minstd_rand random;  // the same batch each time
  offsets_.push_back(0);
  do {
    for (const std::string& key : form.routing_keys) {
      amqp::PropertyList properties = properties_of(form, random);
      const std::string id = std::to_string(messages()), headers = headers_with(id);
      if (form.varied) {
        properties.message_id = id;
        properties.headers = headers;
      }
      if (form.as_applications) add_properties_of_task(properties);
      const std::string_view body(longest.data(), body_size(random));
      append_message(bytes_, form, key, properties, body);
      offsets_.push_back(bytes_.size());
      if (form.as_applications) places_.push_back(places_in(range(messages() - 1, 1)));
    }
  } while (bytes_.size() + bytes_.size() / messages() * form.routing_keys.size() <= bytes);
}

PublishBatch::Places PublishBatch::places_in(std::string_view message) {
  Places places{.key_number = message.find(std::string{'.', kKeyDigit, kKeyDigit})};
  if (places.key_number != std::string_view::npos)
    places.key_end = message.find_first_not_of(kKeyDigit, ++places.key_number);
  std::size_t at = 0;
  for (std::size_t& id : places.ids) {
    id = message.find(kId, at);
    at = id + kId.size();
  }
  places.timestamp = message.find(kTimestamp);
  return places;
}

// Multiplying by an odd number maps different serial numbers to different ids.
void PublishBatch::renew(char* message, const Places& places, std::uint64_t serial) const {
  constexpr std::uint32_t kOdd = 2'654'435'761;
  constexpr std::uint64_t kFirstTimestamp = 1'700'000'000;
  auto number = static_cast<std::uint32_t>(serial + 1);
  for (const std::size_t id : places.ids) {
    number *= kOdd;
    amqp::wire::store(message + id, letters_of(number));
  }
  const std::uint64_t time = kFirstTimestamp + serial;
  if (protocol_ == Protocol::kStomp) {
    store_stomp_number(message + places.timestamp, static_cast<std::uint32_t>(time));
  } else {
    amqp::wire::store(message + places.timestamp,
                      time * (protocol_ == Protocol::kAmqp10 ? 1000 : 1));
  }
  if (places.key_number == std::string_view::npos) return;
  for (std::size_t at = places.key_number; at != places.key_end; ++at, number /= 10)
    message[at] = static_cast<char>('0' + number % 10);
}

std::string_view PublishBatch::renewed(std::size_t first, std::size_t count, std::uint64_t serial,
                                       std::string& buffer, std::uint32_t delivery_id) const {
  if (places_.empty() && protocol_ == Protocol::kAmqp091) return range(first, count);
  buffer.assign(range(first, count));
  for (std::size_t n = 0; n != count; ++n) {
    char* const message = buffer.data() + offsets_[first + n] - offsets_[first];
    if (!places_.empty()) renew(message, places_[first + n], serial + n);
    if (protocol_ == Protocol::kAmqp10) number_transfer(message, delivery_id++);
    if (protocol_ == Protocol::kStomp) number_send(message, delivery_id++);
  }
  return buffer;
}

}  // namespace bench
