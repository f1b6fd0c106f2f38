#include "broker/model/trace/broker_event.h"

#include <algorithm>

#include "broker/config/protocol_config.h"
#include "broker/model/amqp10_message/annotation_names.h"
#include "broker/model/amqp10_message/published_sections.h"
#include "broker/model/amqp10_message/value_conversion.h"
#include "broker/model/arguments/erlang_term.h"
#include "broker/model/message/message_copy.h"
#include "broker/model/message/message_draft.h"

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

MessageRef BrokerEvent::amqp10_message(std::uint64_t now, bool has_trailer) const {
  std::string time, payload;
  amqp10::Writer(time).timestamp(static_cast<std::int64_t>(now));
  amqp10::Writer to(payload);
  amqp10::encode(to, amqp10::Header{.durable = true});
  to.descriptor(amqp10::kMessageAnnotations.number);
  const amqp10::Writer::Mark mark = to.begin();
  for (const auto& [field, value] : headers) {
    std::string name = field;
    std::ranges::replace(name, '_', '-');
    to.symbol(annotation::is_allowed(name) ? name : "x-opt-" + name);
    write_as_amqp10(to, value);
  }
  to.end_map(mark);
  amqp10::encode(to, amqp10::Properties{.creation_time = amqp10::Value::of(time)});
  to.descriptor(amqp10::kData.number);
  to.binary({});
  const Amqp10Config config;
  PublishedSections sections(config);
  if (sections.take(payload)) return message(now);
  MessageRef made = sections.make(kEventExchange, key);
  return has_trailer ? made : MessageCopy(*made).finish_with({});
}

}  // namespace coney
