#include "broker/model/amqp10_message/run_messages.h"

#include <optional>
#include <string>

#include "amqp/properties.h"
#include "broker/model/amqp10_message/annotation_names.h"
#include "broker/model/amqp10_message/mended_message.h"
#include "broker/model/amqp10_message/published_sections.h"
#include "broker/model/message/message_draft.h"
#include "broker/model/message/stream_run.h"
#include "protocols/stream/compression.h"

namespace coney {
namespace {

using stream_protocol::Entry;

// The bytes that the compressed batches of one run may still be unpacked to.
class UnpackBudget {
 public:
  explicit UnpackBudget(const Config& config) : left_(config.amqp10.max_message_size) {}

  // Returns false if the batch is too large.
  bool take(const Entry& batch) {
    if (batch.unpacked_size > left_) return false;
    left_ -= batch.unpacked_size;
    return true;
  }

 private:
  std::uint64_t left_;
};

bool is_compressed(const Entry& entry) {
  return entry.compression != stream_protocol::Compression::kNone;
}

bool has_messages(std::string_view contents, std::uint16_t count) {
  amqp::Decoder from(contents);
  for (; count != 0 && from.ok(); --count) from.long_string();
  return from.ok() && from.at_end();
}

std::optional<std::string_view> as_short_name(const std::optional<amqp10::Value>& value) {
  const std::optional<std::string_view> text = value ? value->as_text() : std::nullopt;
  return text && text->size() <= UINT8_MAX ? text : std::nullopt;
}

// RabbitMQ 3.10 stores two properties of 0-9-1 as application properties.
MessageRef with_former_properties(const Message& message) {
  MessageDraft draft(message);
  const std::string_view headers = draft.properties.headers.value_or("");
  const amqp::Value type = header_in(headers, "x-basic-type"),
                    app_id = header_in(headers, "x-basic-app-id");
  const auto take = [&draft](std::string_view key, const amqp::Value& value, auto& property) {
    if (!value.as_string() || value.as_string()->size() > UINT8_MAX) return;
    property = *value.as_string();
    draft.headers.erase(key);
  };
  take("x-basic-type", type, draft.properties.type);
  take("x-basic-app-id", app_id, draft.properties.app_id);
  return draft.finish();
}

class RunUnpacker {
 public:
  RunUnpacker(std::string_view stream, const Config& config, std::vector<MessageRef>& messages)
      : stream_(stream), budget_(config), sections_(config.amqp10), messages_(messages) {}

  void add(const Entry& entry) {
    if (!entry.is_batch) return messages_.push_back(convert(entry.data));
    if (add_batch(entry)) return;
    const std::size_t end = messages_.size() + entry.messages;
    messages_.push_back(as_bytes(entry.data));
    messages_.resize(end);
  }

 private:
  bool add_batch(const Entry& batch) {
    if (!is_compressed(batch)) return add_contents(batch.data, batch.messages);
    if (!budget_.take(batch)) return false;
    const auto contents = decompress(batch.compression, batch.data, batch.unpacked_size);
    return contents && add_contents(*contents, batch.messages);
  }

  bool add_contents(std::string_view contents, std::uint16_t count) {
    if (!has_messages(contents, count)) return false;
    for (amqp::Decoder from(contents); !from.at_end();)
      messages_.push_back(convert(from.long_string()));
    return true;
  }

  MessageRef convert(std::string_view payload) {
    if (sections_.take_leniently(payload)) return make();
    const std::optional<std::string> mended = mended_message(payload);
    return mended && sections_.take_leniently(*mended) ? make() : as_bytes(payload);
  }

  MessageRef make() {
    const amqp10::Value& annotations = sections_.message_annotations();
    if (annotations.is_null()) return sections_.make("", stream_);
    std::optional<std::string_view> key = as_short_name(annotations.find(annotation::kRoutingKey));
    const std::optional<amqp10::Value> copies = annotations.find(annotation::kCc);
    if (!key && copies) key = as_short_name(copies->items().next());
    MessageRef message = sections_.make(
        as_short_name(annotations.find(annotation::kExchange)).value_or(""), key.value_or(stream_));
    if (!message->header().contains("x-basic-")) return message;
    return with_former_properties(*message);
  }

  MessageRef as_bytes(std::string_view body) const {
    std::string header;
    amqp::encode_content_header(header, body.size(), amqp::PropertyList{});
    MessageBuilder builder("", stream_, header, body.size(), false);
    builder.append(body);
    return builder.finish();
  }

  const std::string_view stream_;
  UnpackBudget budget_;
  PublishedSections sections_;
  std::vector<MessageRef>& messages_;
};

}  // namespace

std::vector<MessageRef> messages_in_run(const Message& run, std::string_view stream,
                                        const Config& config) {
  const std::uint32_t count = StreamRun::of(run).value().messages;
  std::vector<MessageRef> messages;
  messages.reserve(count);
  RunUnpacker unpacker(stream, config, messages);
  std::string_view rest = run.body();
  while (const std::optional<Entry> entry = stream_protocol::take_entry(rest)) unpacker.add(*entry);
  messages.resize(count);
  return messages;
}

std::uint64_t unpacked_size_of(const Message& run, const Config& config) {
  UnpackBudget budget(config);
  std::string_view rest = run.body();
  std::uint64_t size = rest.size();
  while (const std::optional<Entry> entry = stream_protocol::take_entry(rest)) {
    if (is_compressed(*entry) && budget.take(*entry)) size += entry->unpacked_size;
  }
  return size;
}

}  // namespace coney
