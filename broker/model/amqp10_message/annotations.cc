#include "broker/model/amqp10_message/annotations.h"

#include <map>

#include "broker/model/amqp10_message/annotation_names.h"
#include "broker/model/amqp10_message/derived_header.h"
#include "broker/model/amqp10_message/value_conversion.h"
#include "broker/model/message/amqp10_trailer.h"
#include "broker/model/message/header_value.h"
#include "broker/model/message/message_copy.h"
#include "broker/model/message/message_draft.h"

namespace coney {
namespace {

using AnnotationMap = std::map<std::string_view, amqp10::Value>;

// A message that dies again and again would otherwise collect annotations without end.
constexpr std::size_t kLargestAnnotatedTrailer = std::size_t{1} << 20;
// The format code and the size of a key and of its value take at most this much.
constexpr std::size_t kAnnotationOverhead = 10;

// Is empty if the map is malformed.
AnnotationMap annotations_in(std::string_view encoded) {
  AnnotationMap annotations;
  const amqp10::Value map = amqp10::Value::of(encoded);
  if (map.type() != amqp10::Type::kMap || !map.is_well_formed()) return annotations;
  for (amqp10::Items all = map.items(); all.left() != 0;) {
    const std::string_view key = all.next().as_text().value_or("");
    const amqp10::Value value = all.next();
    if (annotation::is_allowed(key)) annotations.emplace(key, value);
  }
  return annotations;
}

bool is_set_by_broker(std::string_view key) {
  return annotation::is_routing(key) || key == annotation::kDeaths ||
         key == annotation::kDeathsHeader || key.starts_with("x-first-death-") ||
         key.starts_with("x-last-death-");
}

// A header goes if its new value has no equivalent in 0-9-1, or does not fit.
std::string annotated_header(const Message& message, const AnnotationMap& added) {
  amqp::PropertyList properties = property_list_of(message);
  std::string table;
  for (amqp::Decoder from(properties.headers.value_or("")); !from.at_end();) {
    const std::string_view rest = from.rest();
    const std::string_view key = from.short_string();
    read_header_value(from);
    if (from.ok() && !added.contains(key)) table += rest.substr(0, rest.size() - from.remaining());
  }
  for (const auto& [key, value] : added) {
    const std::size_t before = table.size();
    if (append_header(table, key, value) && table.size() > kLargestDerivedHeaders)
      table.resize(before);
  }
  amqp::CanonicalTable order;
  if (order.read(table)) return std::string(message.header());
  std::string sorted(order.size(), '\0'), header;
  order.write(sorted.data());
  if (properties.headers || !sorted.empty()) properties.headers = sorted;
  amqp::encode_content_header(header, message.body().size(), properties);
  return header;
}

// The trailer holds the new values with their exact types, so their headers count as unchanged.
std::string annotated_trailer(Amqp10Trailer trailer, const AnnotationMap& added) {
  std::string entries, changed, bytes;
  amqp10::Writer to(entries);
  trailer.annotation_count = 0;
  const auto add = [&](std::string_view key, const amqp10::Value& value) {
    to.symbol(key);
    to.value(value);
    ++trailer.annotation_count;
  };
  for (amqp10::Reader from(trailer.annotations); !from.at_end();) {
    const amqp10::Value key = from.next(), value = from.next();
    if (!added.contains(key.data())) add(key.data(), value);
  }
  for (const auto& [key, value] : added) add(key, value);
  for (amqp::Decoder from(trailer.changed_headers); !from.at_end();) {
    const std::string_view name = from.short_string();
    if (!added.contains(name)) amqp::Encoder(changed).short_string(name);
  }
  trailer.annotations = entries;
  trailer.changed_headers = changed;
  trailer.write(bytes);
  return bytes;
}

}  // namespace

std::optional<std::string> check_annotations(std::string_view map) {
  if (map.size() > limit::kAddedAnnotations)
    return "the annotations take more than " + std::to_string(limit::kAddedAnnotations) + " bytes";
  amqp10::Reader reader(map);
  const amqp10::Value value = reader.next();
  if (map.empty() || (reader.ok() && value.is_null())) return std::nullopt;
  if (value.type() != amqp10::Type::kMap || !value.is_well_formed())
    return "the annotations are not a well-formed map";
  for (amqp10::Items all = value.items(); all.left() != 0; all.next()) {
    const std::string_view key = all.next().as_text().value_or("");
    if (!annotation::is_allowed(key) || !is_ascii(key))
      return "the key of an annotation must be a symbol that begins with 'x-'";
  }
  return std::nullopt;
}

std::string merged_annotations(std::string_view older, std::string_view newer) {
  AnnotationMap all = annotations_in(newer);
  std::size_t size = newer.size();
  for (const auto& [key, value] : annotations_in(older)) {
    const std::size_t more = kAnnotationOverhead + key.size() + value.data().size();
    if (size + more <= limit::kAddedAnnotations && all.emplace(key, value).second) size += more;
  }
  std::string merged;
  amqp10::Writer to(merged);
  const amqp10::Writer::Mark mark = to.begin();
  for (const auto& [key, value] : all) {
    to.symbol(key);
    to.value(value);
  }
  to.end_map(mark);
  return merged;
}

MessageRef with_annotations(const Message& message, std::string_view map) {
  AnnotationMap added = annotations_in(map);
  std::erase_if(added, [](const auto& entry) { return is_set_by_broker(entry.first); });
  MessageCopy copy(message);
  const std::optional<Amqp10Trailer> trailer = Amqp10Trailer::of(message);
  if (added.empty() || (trailer && trailer->annotations.size() > kLargestAnnotatedTrailer))
    return copy.finish();
  const std::string header = annotated_header(message, added);
  copy.header = header;
  return trailer ? copy.finish_with(annotated_trailer(*trailer, added)) : copy.finish();
}

}  // namespace coney
