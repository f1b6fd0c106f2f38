#include "tests/bench/publish_batch.h"

#include <random>

#include "amqp/table.h"
#include "tests/bench/login.h"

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

PublishBatch::PublishBatch(const PublishForm& form, std::size_t bytes) {
  const std::string body(form.body_size, 'x');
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
      append_publish(bytes_, 1, form.exchange, key, properties, body, form.frame_max);
      offsets_.push_back(bytes_.size());
    }
  } while (bytes_.size() + bytes_.size() / messages() * form.routing_keys.size() <= bytes);
}

}  // namespace bench
