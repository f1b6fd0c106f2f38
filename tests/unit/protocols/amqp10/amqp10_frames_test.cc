#include <gtest/gtest.h>

#include "protocols/amqp10/frame.h"
#include "protocols/amqp10/performatives.h"
#include "protocols/amqp10/sections.h"
#include "tests/unit/protocols/amqp10/encodings.h"

namespace amqp10::encodings {
namespace {

using namespace std::string_literals;

TEST(Amqp10Frame, IsReadOnceItIsComplete) {
  std::string bytes;
  append_frame(bytes, 7, Transfer{.handle = 1, .more = true}, "payload");
  for (std::size_t size = 0; size != bytes.size(); ++size)
    EXPECT_EQ(read_frame(bytes.substr(0, size), 512).status, FrameStatus::kNeedMore);
  const FrameRead read = read_frame(bytes, 512);
  ASSERT_EQ(read.status, FrameStatus::kFrame);
  EXPECT_EQ(read.frame.channel, 7);
  const FrameBody body = split_body(read.frame.body).value();
  EXPECT_EQ(body.performative, Transfer::kDescriptor.number);
  EXPECT_EQ(shown(body.fields), "[uint(1) null null null null true]");
  EXPECT_EQ(body.payload, "payload");
}

TEST(Amqp10Frame, ItsHeaderAloneShowsAFault) {
  EXPECT_EQ(read_frame("\0\0\2\1\2\0\0\0"s, 512).status, FrameStatus::kTooLarge);
  EXPECT_EQ(read_frame("\0\0\0\x07\2\0\0\0"s, 512).status, FrameStatus::kMalformed);
  EXPECT_EQ(read_frame("\0\0\0\x20\1\0\0\0"s, 512).status, FrameStatus::kMalformed);
  EXPECT_EQ(read_frame("\0\0\0\x20\x09\0\0\0"s, 512).status, FrameStatus::kMalformed);
}

TEST(Amqp10Frame, AnExtendedHeaderIsSkipped) {
  const std::string bytes = "\0\0\0\x0e\3\0\0\0----ab"s;
  EXPECT_EQ(read_frame(bytes, 512).frame.body, "ab");
}

TEST(Amqp10Frame, SaslHasItsOwnType) {
  std::string bytes;
  append_frame(bytes, 0, SaslMechanisms{{"PLAIN"}});
  EXPECT_EQ(hex(bytes), "0000001802010000005340c00b01e00801a305" + hex("PLAIN"));
}

TEST(Amqp10Frame, ADescriptorMayBeASymbol) {
  EXPECT_EQ(split_body(described(sym("amqp:end:list"), list({}))).value().performative, 0x17U);
  EXPECT_FALSE(split_body(described(sym("amqp:other:list"), list({}))));
  EXPECT_FALSE(split_body(section(End::kDescriptor, map({}))));
}

TEST(Amqp10Frame, SequenceNumbersWrapAround) {
  EXPECT_EQ(distance(UINT32_MAX, 1), 2);
  EXPECT_EQ(distance(1, UINT32_MAX), -2);
}

std::string open_with(const std::vector<std::string>& fields) {
  return section(Open::kDescriptor, list(fields));
}

TEST(Amqp10Composite, ANullFieldKeepsItsDefault) {
  const std::string bytes = open_with({str("id"), null_value, null_value, fixed(code::kUshort, 3)});
  const Open open = decode<Open>(Value::of(bytes)).value();
  EXPECT_EQ(open.container_id, "id");
  EXPECT_EQ(open.hostname, std::nullopt);
  EXPECT_EQ(open.max_frame_size, UINT32_MAX);
  EXPECT_EQ(open.channel_max, 3);
}

TEST(Amqp10Composite, AMissingOrWrongFieldIsRefused) {
  for (const std::string& bad :
       {open_with({}), open_with({number(1)}), open_with({str(""), null_value, number(512)}),
        open_with({str(""), null_value, null_value, fixed(code::kUint, 65536)}),
        section(Begin::kDescriptor, list({str("")}))})
    EXPECT_FALSE(decode<Open>(Value::of(bad))) << hex(bad);
}

TEST(Amqp10Composite, FurtherFieldsHaveToBeWellFormed) {
  const auto is_decoded = [](const std::string& fields) {
    const std::string bytes = section(End::kDescriptor, fields);
    return decode<End>(Value::of(bytes)).has_value();
  };
  EXPECT_TRUE(is_decoded(list({null_value, map({yes, yes})})));
  EXPECT_FALSE(is_decoded(list({null_value, map({yes})})));
  EXPECT_FALSE(is_decoded(list({null_value + yes})));
}

TEST(Amqp10Composite, SymbolsMayBeOneOrSeveral) {
  const auto names = [](const std::string& field) {
    const std::string bytes = section(SaslMechanisms::kDescriptor, list({field}));
    const auto read = decode<SaslMechanisms>(Value::of(bytes));
    return read ? std::vector<std::string>(read->mechanisms.begin(), read->mechanisms.end())
                : std::vector{"refused"s};
  };
  EXPECT_EQ(names(sym("a")), std::vector{"a"s});
  EXPECT_EQ(names(array({sym("a"), sym("b")})), (std::vector{"a"s, "b"s}));
  EXPECT_EQ(names(array({number(1)})), std::vector{"refused"s});
}

const std::string header_section = section(Header::kDescriptor, list({yes}));
const std::string properties_section = section(Properties::kDescriptor, list({str("id")}));
const std::string data_section = section(kData, bin("d")), value_section = section(kAmqpValue, yes);
const std::string footer_section = section(kFooter, map({}));

TEST(Amqp10Sections, TheBareMessageLiesBetweenAnnotationsAndFooter) {
  const std::string body = data_section + described(sym(kData.name), bin(""));
  const std::string bytes = header_section + section(kMessageAnnotations, null_value) +
                            properties_section + body + footer_section;
  Sections sections;
  ASSERT_EQ(split_message(bytes, sections), std::nullopt);
  EXPECT_EQ(sections.bare, properties_section + body);
  EXPECT_EQ(sections.body, body);
  EXPECT_EQ(sections.body_count, 2U);
  EXPECT_EQ(sections.first_body.data(), "d");
}

TEST(Amqp10Sections, AMalformedMessageIsRefused) {
  const std::string messages[] = {
      ""s,
      bin("d"),
      header_section,
      data_section.substr(0, 8),
      data_section + '\0',
      properties_section + header_section + data_section,
      data_section + properties_section,
      header_section + header_section + data_section,
      value_section + value_section,
      data_section + value_section,
      data_section + footer_section + data_section,
      section(kData, str("d")),
      section(kData, null_value),
      section(Open::kDescriptor, list({})),
      section(kApplicationProperties, map({yes})) + data_section,
      section(kMessageAnnotations, map({yes, nested_lists(kMaxNesting)})) + data_section};
  for (const std::string& bad : messages) {
    Sections sections;
    EXPECT_TRUE(split_message(bad, sections)) << hex(bad);
  }
}

TEST(Amqp10Sections, TheBodyIsNotEntered) {
  const std::string bytes = section(kAmqpValue, nested_lists(kMaxNesting + 1));
  Sections sections;
  EXPECT_EQ(split_message(bytes, sections), std::nullopt);
}

}  // namespace
}  // namespace amqp10::encodings
