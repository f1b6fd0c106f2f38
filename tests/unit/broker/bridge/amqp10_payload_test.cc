#include "broker/bridge/amqp10_payload.h"

#include <gtest/gtest.h>

#include "protocols/amqp10/sections.h"

namespace coney {
namespace {

class PayloadEditorTest : public testing::Test {
 protected:
  using Texts = std::vector<std::pair<std::string, std::string>>;

  static std::string map_section(const amqp10::Descriptor& kind, const Texts& entries) {
    std::string out;
    amqp10::Writer to(out);
    to.descriptor(kind.number);
    const amqp10::Writer::Mark mark = to.begin();
    for (const auto& [key, text] : entries) {
      kind.number == amqp10::kApplicationProperties.number ? to.string(key) : to.symbol(key);
      to.string(text);
    }
    to.end_map(mark);
    return out;
  }
  static std::string annotations(const Texts& entries) {
    return map_section(amqp10::kMessageAnnotations, entries);
  }
  std::string edited(const std::string& payload) const {
    return std::string(editor_.edit(carry_payload(payload))->body());
  }

  PayloadEditor editor_{PayloadEditor::MissingBody::kNullValue};
  const std::string header_ = amqp10::encoded(amqp10::Header{.durable = true, .ttl = 5});
  const std::string properties_ = amqp10::encoded(amqp10::Properties{.to = "t", .subject = "s"});
  const std::string body_{"\0\x53\x77\xb1\0\0\0\1v", 9};  // Not in the shortest encoding.
  const std::string footer_ = map_section(amqp10::kFooter, {{"x-sum", "1"}});
};

TEST_F(PayloadEditorTest, AnOrdinaryMessageIsNotEvenCopied) {
  const MessageRef message =
      carry_payload(header_ + annotations({{"x-a", "1"}}) + properties_ + body_);
  EXPECT_EQ(&*editor_.edit(message), &*message);
}

TEST_F(PayloadEditorTest, AnnotationsChangeAndTheBareMessageDoesNot) {
  editor_.set_annotations({{"x-a", amqp::Value::text("new")}});
  const std::string rest = properties_ + body_ + footer_;
  EXPECT_EQ(edited(header_ + map_section(amqp10::kDeliveryAnnotations, {{"x-hop", "1"}}) +
                   annotations({{"plain", "1"}, {"x-a", "old"}}) + rest),
            header_ + annotations({{"x-a", "new"}, {"x-opt-plain", "1"}}) + rest);
}

TEST_F(PayloadEditorTest, AMissingBodyIsAddedBeforeTheFooter) {
  EXPECT_EQ(edited(properties_ + footer_),
            properties_ + std::string("\0\x53\x77\x40", 4) + footer_);
  const PayloadEditor for_amqp091(PayloadEditor::MissingBody::kEmptyData);
  EXPECT_EQ(for_amqp091.edit(carry_payload(""))->body(), std::string("\0\x53\x75\xa0\0", 5));
}

TEST_F(PayloadEditorTest, AMalformedMessageBecomesTheBodyOfADurableOne) {
  for (const std::string& payload :
       {std::string("junk"), body_ + header_, std::string("\0\x53\x70\xc0\2\1\x43", 7) + body_}) {
    const std::string result = edited(payload);
    amqp10::Sections sections;
    ASSERT_EQ(amqp10::split_message(result, sections), std::nullopt);
    EXPECT_EQ(sections.first_body.data(), payload);
    EXPECT_EQ(sections.header.items().next().as_bool(), true);
    EXPECT_TRUE(sections.message_annotations.find("x-opt-shovel-opaque"));
  }
}

TEST_F(PayloadEditorTest, TheDefinitionOverridesOnlyThePropertiesThatItNames) {
  editor_.set_properties({{"subject", amqp::Value::text("new")},
                          {"group_sequence", amqp::Value::text("7")},
                          {"creation_time", amqp::Value::text("soon")},
                          {"unknown", amqp::Value::text("x")}});
  editor_.set_application_properties({{"a", amqp::Value::text("new")}});
  EXPECT_EQ(edited(properties_ +
                   map_section(amqp10::kApplicationProperties, {{"a", "old"}, {"b", "2"}}) + body_),
            amqp10::encoded(amqp10::Properties{.to = "t", .subject = "new", .group_sequence = 7}) +
                map_section(amqp10::kApplicationProperties, {{"b", "2"}, {"a", "new"}}) + body_);
}

}  // namespace
}  // namespace coney
