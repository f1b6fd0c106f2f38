#include "broker/model/message/message_draft.h"

#include "broker/model/message/cc_header.h"
#include "broker/model/message/message_copy.h"

namespace coney {

amqp::PropertyList property_list_of(const Message& message) {
  const auto list = amqp::PropertyList::decode(message.header().substr(amqp::kContentHeaderSize));
  return list ? *list : amqp::PropertyList{};
}

amqp::Value header_in(std::string_view headers, std::string_view key) {
  const std::string_view encoded = amqp::find_encoded(headers, key);
  if (encoded.empty()) return {};
  amqp::Decoder decoder(encoded);
  auto value = amqp::decode_value(decoder);
  return value ? std::move(*value) : amqp::Value{};
}

std::vector<std::string_view> routing_keys_of(const Message& message) {
  std::vector<std::string_view> keys{message.routing_key()};
  if (message.has_one_key()) return keys;
  if (const auto copies = read_carbon_copies(property_list_of(message).headers.value_or(""))) {
    keys.insert(keys.end(), copies->routing_keys.begin(), copies->routing_keys.end());
  }
  append_routing_keys(message.trailer(), keys);
  return keys;
}

MessageDraft::MessageDraft(const Message& message)
    : exchange(message.exchange()),
      routing_key(message.routing_key()),
      properties(property_list_of(message)),
      original_(&message) {
  if (auto table = amqp::decode_table(properties.headers.value_or(""))) headers = std::move(*table);
}

void MessageDraft::prepend(std::string_view header, amqp::Table entry) {
  const amqp::Value* before = headers.find(header);
  amqp::Array list = before && before->as_array() ? *before->as_array() : amqp::Array();
  list.insert(list.begin(), amqp::Value::table(std::move(entry)));
  headers.set(header, amqp::Value::array(std::move(list)));
}

MessageRef MessageDraft::finish() {
  const std::string_view body = original_ ? original_->body() : "";
  std::string table, header;
  headers.canonicalize();
  amqp::encode_table(table, headers);
  amqp::PropertyList list = properties;
  if (list.headers || !headers.empty()) list.headers = std::string_view(table).substr(4);
  amqp::encode_content_header(header, body.size(), list);
  const bool persistent = list.delivery_mode == 2;
  if (!original_) return MessageBuilder(exchange, routing_key, header, 0, persistent).finish();
  MessageCopy copy(*original_);
  copy.exchange = exchange;
  copy.routing_key = routing_key;
  copy.header = header;
  copy.persistent = persistent;
  return copy.finish();
}

}  // namespace coney
