#pragma once
// Publishes and delivers messages for the tests of this folder, and shows them as text.

#include <gtest/gtest.h>

#include <string>

#include "broker/config/protocol_config.h"
#include "broker/model/amqp10_message/delivered_sections.h"
#include "broker/model/amqp10_message/published_sections.h"
#include "broker/model/message/header_value.h"
#include "broker/model/message/message_draft.h"
#include "tests/unit/protocols/amqp10/encodings.h"

namespace coney::amqp10_messages {

using namespace amqp10::encodings;
namespace code = amqp10::code;
using Items = std::vector<std::string>;

inline std::string header(const Items& fields) {
  return section(amqp10::Header::kDescriptor, list(fields));
}
inline std::string annotations(const Items& entries) {
  return section(amqp10::kMessageAnnotations, map(entries));
}
inline std::string application(const Items& entries) {
  return section(amqp10::kApplicationProperties, map(entries));
}
// The indices are those of the fields of the properties.
enum Field { kId, kUser, kTo, kSubject, kReplyTo, kCause, kType, kEncoding, kCreated = 9, kGroup };
inline std::string properties(std::initializer_list<std::pair<Field, std::string>> given) {
  Items fields(kGroup + 1, null_value);
  for (const auto& [index, value] : given) fields[index] = value;
  return section(amqp10::Properties::kDescriptor, list(fields));
}
inline const std::string data = section(amqp10::kData, bin("data"));
inline const std::string footer = section(amqp10::kFooter, map({sym("x-sum"), number(1)}));

inline MessageRef published(std::string_view payload, const Amqp10Config& config = {}) {
  PublishedSections sections(config);
  if (const auto fault = sections.take(payload)) throw std::runtime_error(*fault);
  return sections.make("x", "k");
}

inline MessageRef of_091(amqp::PropertyList list, amqp::Table headers = {},
                         std::string_view body = "data") {
  std::string table, content_header;
  headers.canonicalize();
  amqp::encode_table(table, headers);
  if (!headers.empty()) list.headers = std::string_view(table).substr(4);
  amqp::encode_content_header(content_header, body.size(), list);
  MessageBuilder builder("x", "k", content_header, body.size(), list.delivery_mode == 2);
  builder.append(body);
  return builder.finish();
}

// Shows each header as its name, its type and its bytes: "a=S:text b=I:00000001".
inline std::string headers_of(const MessageRef& message) {
  std::string text;
  for (const auto& [key, value] : read_headers(property_list_of(*message).headers.value_or(""))) {
    text.append(text.empty() ? "" : " ").append(key) += {'=', value.tag, ':'};
    text += value.tag == 'S' ? std::string(value.data) : hex(value.data);
  }
  return text;
}

class Delivered {
 public:
  explicit Delivered(const MessageRef& message, const DeliveryFacts& facts = {}) {
    const Amqp10Config config;
    DeliveredSections parts(config);
    parts.take(*message, facts);
    bytes_.append(parts.front()).append(parts.body()).append(parts.back());
    if (const auto fault = amqp10::split_message(bytes_, sections_))
      throw std::runtime_error(std::string(*fault));
  }
  Delivered(const Delivered&) = delete;
  Delivered& operator=(const Delivered&) = delete;

  const amqp10::Sections* operator->() const { return &sections_; }
  std::string bare_and_footer() const {
    return {sections_.bare.data(), bytes_.data() + bytes_.size()};
  }
  std::string annotation(std::string_view key) const {
    const auto value = sections_.message_annotations.find(key);
    return value ? shown(*value) : "none";
  }
  // Shows the annotations behind x-routing-key and x-exchange.
  std::string own_annotations() const {
    std::string all = shown(sections_.message_annotations);
    const std::string_view routing = "{:x-routing-key 'k', :x-exchange 'x'";
    if (!all.starts_with(routing)) return all;
    return "{" + all.substr(std::min(routing.size() + 2, all.size() - 1));
  }

 private:
  std::string bytes_;
  amqp10::Sections sections_;
};

}  // namespace coney::amqp10_messages
