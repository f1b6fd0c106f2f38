#include "broker/model/amqp10_message/derived_header.h"

#include <algorithm>
#include <utility>
#include <vector>

#include "broker/model/amqp10_message/annotation_names.h"
#include "broker/model/amqp10_message/deaths.h"
#include "broker/model/amqp10_message/kept_buffer.h"
#include "broker/model/amqp10_message/value_conversion.h"
#include "broker/model/message/direct_reply.h"
#include "broker/model/message/header_value.h"
#include "protocols/amqp10/address.h"

namespace coney {
namespace {

std::optional<std::string_view> if_short(std::optional<std::string_view> text) {
  return text && text->size() <= UINT8_MAX ? text : std::nullopt;
}

// Most headers are short texts. Collecting them here is much faster than append_header().
class TextHeaders {
 public:
  explicit TextHeaders(std::string& table) : table_(table) {}

  // Returns false if the entry does not fit.
  [[gnu::always_inline]] bool add(std::string_view key, std::string_view text) {
    constexpr std::size_t kSizesAndType = 6;
    if (key.size() > UINT8_MAX || size_ + kSizesAndType + key.size() + text.size() > sizeof bytes_)
      return false;
    char* to = amqp::wire::store_short_string(bytes_ + size_, key);
    to = amqp::wire::store(amqp::wire::store(to, 'S'), static_cast<std::uint32_t>(text.size()));
    size_ = static_cast<std::size_t>(amqp::wire::store_bytes(to, text) - bytes_);
    return true;
  }
  void flush() {
    if (size_ != 0) table_.append(bytes_, std::exchange(size_, 0));
  }

 private:
  std::string& table_;
  char bytes_[1024];  // NOLINT(*-member-init): size_ says what is set.
  std::size_t size_ = 0;
};

// Keeps the small headers that the broker may act on, and then the others by ascending size.
std::string fitting_headers(std::string_view table) {
  constexpr std::size_t kSmall = 1024;
  std::vector<std::string_view> entries;
  for (amqp::Decoder from(table); !from.at_end();) {
    const std::string_view rest = from.rest();
    from.short_string();
    read_header_value(from);
    entries.push_back(rest.substr(0, rest.size() - from.remaining()));
  }
  std::ranges::stable_sort(entries, {}, [](std::string_view entry) {
    const std::string_view key = amqp::Decoder(entry).short_string();
    const bool has_meaning = annotation::is_allowed(key) || key == annotation::kCcHeader;
    return std::pair(!has_meaning || entry.size() > kSmall, entry.size());
  });
  std::size_t size = 0, count = 0;
  while (count != entries.size() && (size += entries[count].size()) <= kLargestDerivedHeaders)
    ++count;
  entries.resize(count);
  std::ranges::sort(entries, {}, [](std::string_view entry) { return entry.data(); });
  std::string fitting;
  for (const std::string_view entry : entries) fitting += entry;
  return fitting;
}

}  // namespace

// Of two headers with one name, the one that is added first stays.
void DerivedHeader::take(const amqp10::Sections& sections, const amqp10::Header& header,
                         const amqp10::Properties& properties, bool is_body_encoded) {
  list_ = {};
  reply_to_ = {};
  has_cc_ = false;
  if (unsorted_.capacity() > kLargestKeptBuffer) order_ = {};
  reuse(unsorted_);
  reuse(sorted_);
  for (amqp10::Items all = sections.message_annotations.items(); all.left() != 0;) {
    const std::string_view key = all.next().data();
    take_annotation(key, all.next());
  }
  take_header(sections.header, header);
  if (!sections.properties.is_null()) take_properties(properties);
  take_application_properties(sections.application_properties);
  if (is_body_encoded) list_.type = annotation::kTypeOfEncodedBody;
  if (!unsorted_.empty()) sort_headers();
}

std::string_view DerivedHeader::encode(std::uint64_t body_size) {
  reuse(encoded_);
  if (reply_to_.empty() && unsorted_.size() <= kLargestDerivedHeaders) [[likely]] {
    amqp::encode_content_header(encoded_, body_size, list_);
    return encoded_;
  }
  amqp::PropertyList stored = list_;
  const std::string fitting = fitting_headers(list_.headers.value_or(""));
  stored.headers = fitting.empty() ? std::nullopt : std::optional<std::string_view>(fitting);
  if (!reply_to_.empty()) stored.reply_to = reply_to_;
  amqp::encode_content_header(encoded_, body_size, stored);
  return encoded_;
}

void DerivedHeader::take_annotation(std::string_view key, const amqp10::Value& value) {
  if (annotation::is_internal(key)) return take_basic_property(key, value);
  if (key == annotation::kDeaths) return append_deaths_header(unsorted_, value);
  if (key == annotation::kCc) {
    if (!value.is_null() && append_header(unsorted_, annotation::kCcHeader, value)) has_cc_ = true;
  } else if (key == annotation::kReceivedTime && value.as_timestamp()) {
    amqp::Encoder to(unsorted_);
    to.short_string(annotation::kReceivedTimeHeader);
    to.u8('l');
    to.bytes(value.data());
  } else {
    append_header(unsorted_, key, value);
  }
}

// These annotations stand in for the fields that the header lacks.
void DerivedHeader::take_basic_property(std::string_view key, const amqp10::Value& value) {
  std::optional<std::uint8_t> octet;
  if (const auto number = value.as_integer(); number && *number >= 0 && *number <= UINT8_MAX)
    octet = static_cast<std::uint8_t>(*number);
  if (key == annotation::kType) list_.type = if_short(value.as_text());
  if (key == "x-basic-expiration") list_.expiration = if_short(value.as_text());
  if (key == "x-basic-priority") list_.priority = octet;
  if (key == "x-basic-delivery-mode") list_.delivery_mode = octet;
}

void DerivedHeader::take_header(const amqp10::Value& section, const amqp10::Header& header) {
  if (header.durable) {
    list_.delivery_mode = 2;
  } else if (list_.delivery_mode == 2 && !section.items().next().is_null()) {
    list_.delivery_mode.reset();
  }
  if (header.priority) list_.priority = header.priority;
  if (header.ttl) list_.expiration = expiration_ = std::to_string(*header.ttl);
}

void DerivedHeader::take_properties(const amqp10::Properties& properties) {
  list_.message_id = take_id(properties.message_id, "x-message-id", message_id_);
  list_.correlation_id = take_id(properties.correlation_id, "x-correlation-id", correlation_id_);
  list_.user_id = properties.user_id;
  list_.content_type = if_short(properties.content_type);
  list_.content_encoding = if_short(properties.content_encoding);
  list_.app_id = if_short(properties.group_id);
  if (const auto time = properties.creation_time.as_timestamp())
    list_.timestamp = static_cast<std::uint64_t>(*time / 1000);
  if (!properties.reply_to) return;
  list_.reply_to = if_short(queue_name_in(*properties.reply_to));
  // The router would take this name for a request by a channel of 0-9-1.
  if (list_.reply_to == kDirectReplyQueue) {
    list_.reply_to.reset();
    reply_to_ = kDirectReplyQueue;
  }
}

// An id that is binary or too long for its property becomes a header.
std::optional<std::string_view> DerivedHeader::take_id(const amqp10::Value& id,
                                                       std::string_view header,
                                                       std::string& buffer) {
  if (id.is_null()) return std::nullopt;
  if (id.type() == amqp10::Type::kString && id.data().size() <= UINT8_MAX) return id.data();
  const std::optional<std::string_view> text = if_short(text_of_id(id, buffer));
  if (!text) append_header(unsorted_, header, id);
  return text;
}

// Any other address than that of a queue stays as it is.
std::optional<std::string_view> DerivedHeader::queue_name_in(std::string_view address) {
  constexpr std::string_view kPrefix = "/queues/";
  constexpr std::size_t kLongestEncoded = std::size_t{3} * UINT8_MAX;
  if (!address.starts_with(kPrefix)) return address;
  address.remove_prefix(kPrefix.size());
  if (address.size() > kLongestEncoded || address.contains('/')) return std::nullopt;
  if (!address.contains('%')) return address;
  std::optional<std::string> name = amqp10::percent_decode(address);
  if (!name) return std::nullopt;
  return reply_queue_ = std::move(*name);
}

// As headers, CC and BCC would add routes now, or when the message dies.
[[gnu::flatten]] void DerivedHeader::take_application_properties(const amqp10::Value& map) {
  TextHeaders texts(unsorted_);
  for (amqp10::Items all = map.items(); all.left() != 0;) {
    const amqp10::Value key = all.next(), value = all.next();
    if (key.type() != amqp10::Type::kString || key.data() == annotation::kCcHeader ||
        key.data() == "BCC")
      continue;
    if (value.type() == amqp10::Type::kString && texts.add(key.data(), value.data())) continue;
    texts.flush();
    append_header(unsorted_, key.data(), amqp10::Value(value));
  }
  texts.flush();
}

void DerivedHeader::sort_headers() {
  [[maybe_unused]] const auto fault = order_.read(unsorted_);
  assert(!fault);
  list_.headers = unsorted_;
  if (order_.is_unchanged()) return;
  sorted_.resize(order_.size());
  order_.write(sorted_.data());
  list_.headers = sorted_;
}

}  // namespace coney
