#include "broker/trace/broker_event.h"

#include "broker/arguments/erlang_term.h"
#include "broker/message/message_draft.h"

namespace coney {

EventField::EventField(const char* name, const std::vector<std::string>& texts) : key(name) {
  amqp::Array array;
  for (const std::string& text : texts) array.push_back(amqp::Value::text(text));
  value = amqp::Value::array(std::move(array));
}

amqp::Table with_fields(EventFields fields, amqp::Table table) {
  for (const EventField& field : fields) table.set(field.key, field.value);
  return table;
}

std::vector<std::string> argument_terms(const amqp::Table& arguments) {
  std::vector<std::string> terms;
  for (const auto& [key, value] : arguments)
    terms.push_back("{" + erlang_binary(key) + "," + erlang_typed_term(value).substr(1));
  return terms;
}

// Very large headers are left out: all have to fit into one frame of whoever listens.
MessageRef BrokerEvent::message(std::uint64_t now) const {
  constexpr std::size_t kLargestHeader = 16'384;
  MessageDraft draft;
  draft.exchange = kEventExchange;
  draft.routing_key = key;
  draft.properties = {.delivery_mode = 2, .timestamp = now / 1000};
  draft.headers = with_fields({{"timestamp_in_ms", now}});
  for (const auto& [name, value] : headers) {
    std::string encoded;
    amqp::encode_value(encoded, value);
    if (encoded.size() <= kLargestHeader) draft.headers.append(name, value);
  }
  return draft.finish();
}

}  // namespace coney
