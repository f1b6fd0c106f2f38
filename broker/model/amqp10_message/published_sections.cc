#include "broker/model/amqp10_message/published_sections.h"

#include "broker/config/protocol_config.h"
#include "broker/model/amqp10_message/annotation_names.h"
#include "broker/model/amqp10_message/kept_buffer.h"
#include "protocols/amqp10/error.h"
#include "protocols/limits.h"

namespace coney {
namespace {

std::string unparsable(std::string_view reason) {
  return std::string("failed to parse message: ").append(reason);
}

std::optional<std::string> check_annotation_key(const amqp10::Value& key) {
  if (key.type() == amqp10::Type::kSymbol && annotation::is_allowed(key.data()))
    return std::nullopt;
  return unparsable("the key of an annotation must be a symbol that begins with 'x-'");
}

bool has_too_many_entries(const amqp10::Sections& sections) {
  const auto is_long = [](const amqp10::Value& map) {
    return map.data().size() > limit::kProperties && map.items().left() / 2 > limit::kProperties;
  };
  return is_long(sections.delivery_annotations) || is_long(sections.message_annotations) ||
         is_long(sections.application_properties);
}

// Fields of the wrong type are tolerated, but malformed ones are not.
template <typename Fields>
bool decode_leniently(const amqp10::Value& section, Fields& fields) {
  fields = {};
  return section.is_null() || amqp10::decode_fields(section, fields) || section.is_well_formed();
}

// Passes the head and the contents of each data section.
void for_each_data_section(std::string_view sections, auto&& visit) {
  for (amqp10::Reader all(sections); !all.at_end();) {
    const char* const begin = all.rest().data();
    const std::string_view contents = all.next().described().data();
    visit(std::string_view(begin, contents.data()), contents);
  }
}

}  // namespace

bool is_valid_cc(const amqp10::Value& value) {
  if (value.type() != amqp10::Type::kList) return value.is_null();
  for (amqp10::Items all = value.items(); all.left() != 0;) {
    if (all.next().type() != amqp10::Type::kString) return false;
  }
  return true;
}

std::optional<std::string> PublishedSections::take(std::string_view payload) {
  payload_ = payload;
  condition_ = amqp10::condition::kDecodeError;
  if (const auto fault = amqp10::split_message(payload, sections_)) return unparsable(*fault);
  if (has_too_many_entries(sections_)) [[unlikely]] {
    condition_ = amqp10::condition::kResourceLimitExceeded;
    return "a message may have " + std::to_string(limit::kProperties) +
           " annotations, and as many application properties";
  }
  amqp10::Header header;
  if (!sections_.header.is_null() && !amqp10::decode_fields(sections_.header, header))
    return unparsable("a field of the header is malformed or has the wrong type");
  properties_ = {};
  if (!sections_.properties.is_null() && !amqp10::decode_fields(sections_.properties, properties_))
    return unparsable("a field of the properties is malformed or has the wrong type");
  if (auto fault = check_annotation_sections()) return fault;
  if (properties_.user_id && properties_.user_id->size() > UINT8_MAX) {
    condition_ = amqp10::condition::kUnauthorizedAccess;
    return "user_id property is longer than 255 bytes";
  }
  derive(header);
  return std::nullopt;
}

bool PublishedSections::take_leniently(std::string_view payload) {
  payload_ = payload;
  amqp10::Header header;
  if (amqp10::split_message(payload, sections_) || !decode_leniently(sections_.header, header) ||
      !decode_leniently(sections_.properties, properties_) || check_annotation_sections())
    return false;
  if (properties_.user_id && properties_.user_id->size() > UINT8_MAX) properties_.user_id.reset();
  derive(header);
  return true;
}

void PublishedSections::derive(const amqp10::Header& header) {
  choose_body();
  header_.take(sections_, header, properties_, trailer_.body == Amqp10Trailer::Body::kEncoded);
}

std::optional<std::string> PublishedSections::check_annotation_sections() {
  for (amqp10::Items all = sections_.delivery_annotations.items(); all.left() != 0; all.next()) {
    if (auto fault = check_annotation_key(all.next())) return fault;
  }
  has_routing_annotations_ = false;
  for (amqp10::Items all = sections_.message_annotations.items(); all.left() != 0;) {
    const amqp10::Value key = all.next(), value = all.next();
    if (auto fault = check_annotation_key(key)) return fault;
    if (annotation::is_routing(key.data())) has_routing_annotations_ = true;
    if (key.data() == annotation::kCc && !is_valid_cc(value)) {
      condition_ = amqp10::condition::kInvalidField;
      return "bad value for 'x-cc' message-annotation: it must be a list of strings";
    }
  }
  return std::nullopt;
}

void PublishedSections::choose_body() {
  using Body = Amqp10Trailer::Body;
  const amqp10::Type type = sections_.first_body.type();
  const bool is_unwrapped =
      config_.unwraps_values && (type == amqp10::Type::kString || type == amqp10::Type::kBinary);
  const char* const end = payload_.data() + payload_.size();
  trailer_ = {};
  if (sections_.body_kind == amqp10::BodyKind::kData || is_unwrapped) {
    trailer_.body = type == amqp10::Type::kString ? Body::kText : Body::kBytes;
    trailer_.footer = {sections_.body.data() + sections_.body.size(), end};
    first_piece_ = sections_.first_body.data();
  } else {
    trailer_.body = Body::kEncoded;
    first_piece_ = {sections_.body.data(), end};
  }
  trailer_.front = {sections_.bare.data(), first_piece_.data()};
}

std::optional<std::string_view> PublishedSections::to() const {
  return properties_.to;
}

std::optional<std::string_view> PublishedSections::subject() const {
  return properties_.subject;
}

bool PublishedSections::is_durable() const {
  return properties().delivery_mode == 2;
}

const amqp::PropertyList& PublishedSections::properties() const {
  return header_.properties();
}

bool PublishedSections::is_plain() const {
  return !header_.has_cc() && !properties().user_id && !properties().expiration;
}

MessageRef PublishedSections::make(std::string_view exchange, std::string_view routing_key) {
  const bool has_pieces =
      sections_.body_kind == amqp10::BodyKind::kData && sections_.body_count != 1;
  body_size_ = first_piece_.size();
  reuse(later_heads_);
  if (has_pieces) keep_later_heads();
  keep_annotations();
  if (trailer_bytes_.capacity() > kLargestKeptBuffer) reuse(trailer_bytes_);
  trailer_.write(trailer_bytes_);
  MessageBuilder builder(exchange, routing_key, header_.encode(body_size_), body_size_,
                         is_durable(), trailer_bytes_);
  if (has_pieces) {
    for_each_data_section(sections_.body, [&builder](std::string_view, std::string_view contents) {
      builder.append(contents);
    });
  } else {
    builder.append(first_piece_);
  }
  return builder.finish();
}

void PublishedSections::keep_later_heads() {
  const std::string_view later(first_piece_.data() + first_piece_.size(), trailer_.footer.data());
  for_each_data_section(later, [this](std::string_view head, std::string_view contents) {
    later_heads_ += head;
    body_size_ += contents.size();
  });
  trailer_.later_heads = later_heads_;
}

void PublishedSections::keep_annotations() {
  const amqp10::Value& map = sections_.message_annotations;
  reuse(annotations_);
  if (map.is_null()) return;
  amqp10::Items all = map.items();
  trailer_.annotation_count = all.left() / 2;
  trailer_.annotations = map.data().substr(amqp10::size_width(map.format_code()));
  if (!has_routing_annotations_) return;
  amqp10::Writer to(annotations_);
  while (all.left() != 0) {
    const amqp10::Value key = all.next(), value = all.next();
    if (annotation::is_routing(key.data())) {
      --trailer_.annotation_count;
    } else {
      to.value(key);
      to.value(value);
    }
  }
  trailer_.annotations = annotations_;
}

}  // namespace coney
