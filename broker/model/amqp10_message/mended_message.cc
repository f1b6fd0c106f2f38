#include "broker/model/amqp10_message/mended_message.h"

#include <array>

#include "broker/model/amqp10_message/annotation_names.h"
#include "broker/model/amqp10_message/published_sections.h"
#include "protocols/amqp10/sections.h"

namespace coney {
namespace {

constexpr std::array kSectionsInOrder{amqp10::Header::kDescriptor,
                                      amqp10::kDeliveryAnnotations,
                                      amqp10::kMessageAnnotations,
                                      amqp10::Properties::kDescriptor,
                                      amqp10::kApplicationProperties,
                                      amqp10::kData,
                                      amqp10::kSequence,
                                      amqp10::kAmqpValue,
                                      amqp10::kFooter};

// The encoded sections of each kind, in the order of kSectionsInOrder.
class SectionsByKind {
 public:
  // Returns false if the value is no section.
  bool add(const amqp10::Value& section, std::string_view encoded) {
    for (const amqp10::Descriptor& kind : kSectionsInOrder) {
      if (!section.is_described_as(kind)) continue;
      if (kind.number == amqp10::kMessageAnnotations.number) return add_annotations(section);
      const bool is_null_data =
          kind.number == amqp10::kData.number && section.described().is_null();
      if (kind.number != amqp10::kDeliveryAnnotations.number && !is_null_data) of(kind) += encoded;
      return true;
    }
    return false;
  }

  std::string join() {
    if (of(amqp10::kData).empty() && of(amqp10::kSequence).empty() &&
        of(amqp10::kAmqpValue).empty()) {
      amqp10::Writer to(of(amqp10::kData));
      to.descriptor(amqp10::kData.number);
      to.binary("");
    }
    std::string message;
    for (const std::string& sections : encoded_) message += sections;
    return message;
  }

 private:
  std::string& of(const amqp10::Descriptor& kind) {
    return encoded_.at(kind.number - kSectionsInOrder.front().number);
  }

  bool add_annotations(const amqp10::Value& section) {
    const amqp10::Value map = section.described();
    if (map.type() != amqp10::Type::kMap || !map.is_well_formed()) return map.is_null();
    amqp10::Writer to(of(amqp10::kMessageAnnotations));
    to.descriptor(amqp10::kMessageAnnotations.number);
    const amqp10::Writer::Mark mark = to.begin();
    for (amqp10::Items all = map.items(); all.left() != 0;) {
      const std::string_view key = all.next().as_text().value_or("");
      const amqp10::Value value = all.next();
      if (!annotation::is_allowed(key) || (key == annotation::kCc && !is_valid_cc(value))) continue;
      to.symbol(key);
      to.value(value);
    }
    to.end_map(mark);
    return true;
  }

  std::array<std::string, kSectionsInOrder.size()> encoded_;
};

}  // namespace

std::optional<std::string> mended_message(std::string_view payload) {
  if (payload.empty()) return std::nullopt;
  SectionsByKind sections;
  for (amqp10::Reader from(payload); !from.at_end();) {
    const std::string_view rest = from.rest();
    const amqp10::Value section = from.next();
    if (!from.ok() || !sections.add(section, rest.substr(0, rest.size() - from.rest().size())))
      return std::nullopt;
  }
  return sections.join();
}

}  // namespace coney
