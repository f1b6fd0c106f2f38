#include <gtest/gtest.h>

#include <functional>

#include "protocols/amqp10/writer.h"
#include "tests/fuzz/amqp10_entry.h"
#include "tests/unit/persistence/fuzz_seeds.h"
#include "tests/unit/protocols/amqp10/encodings.h"

namespace amqp10::encodings {
namespace {

using namespace std::string_literals;

std::string written(const std::function<void(Writer&)>& write) {
  std::string out;
  Writer to(out);
  write(to);
  return hex(out);
}

bool is_one_good_value(std::string_view bytes) {
  Reader reader(bytes);
  return reader.next().is_well_formed() && reader.ok() && reader.at_end();
}

TEST(Amqp10Writer, ChoosesTheShortestEncodingOfANumber) {
  EXPECT_EQ(written([](Writer& to) { to.uint32(0), to.uint32(255), to.uint32(256); }),
            "4352ff7000000100");
  EXPECT_EQ(written([](Writer& to) { to.uint64(0), to.uint64(255), to.uint64(256); }),
            "4453ff800000000000000100");
  EXPECT_EQ(written([](Writer& to) { to.int32(-128), to.int32(127), to.int32(128); }),
            "5480547f7100000080");
  EXPECT_EQ(written([](Writer& to) { to.int64(-128), to.int64(-129); }), "558081ffffffffffffff7f");
}

TEST(Amqp10Writer, SwitchesToLongSizesBehind255Bytes) {
  const auto head_of_list = [](std::size_t text_size) {
    return written([text_size](Writer& to) {
             const Writer::Mark mark = to.begin();
             to.string(std::string(text_size, 'a'));
             to.end_list(mark);
           })
        .substr(0, 24);
  };
  EXPECT_EQ(head_of_list(252), "c0ff01a1fc61616161616161");
  EXPECT_EQ(head_of_list(253), "d00000010300000001a1fd61");
  EXPECT_EQ(head_of_list(256), "d00000010900000001b10000");
}

TEST(Amqp10Writer, LeavesOutOnlyThePlainNullsAtTheEndOfFields) {
  const auto fields = [](const std::function<void(Writer&)>& write) {
    return written([&write](Writer& to) {
      const Writer::Mark mark = to.begin();
      write(to);
      to.null();
      to.end_fields(mark);
    });
  };
  EXPECT_EQ(fields([](Writer& to) { to.null(); }), "45");
  EXPECT_EQ(fields([](Writer& to) { to.null(), to.boolean(true); }), "c003024041");
  EXPECT_EQ(fields([](Writer& to) { to.descriptor("a"), to.null(); }), "c0060100a3016140");
  EXPECT_EQ(fields([](Writer& to) {
              const Writer::Mark inner = to.begin();
              to.null();
              to.end_list(inner);
            }),
            "c00501c0020140");
}

TEST(Amqp10Value, ExtendsTheSignOfShortEncodings) {
  EXPECT_EQ(Value::of("\x54\xff").as_integer(), -1);
  EXPECT_EQ(Value::of("\x61\x80\x00"s).as_integer(), -32768);
  EXPECT_EQ(Value::of("\x52\xff").as_integer(), 255);
  EXPECT_EQ(Value::of(fixed(code::kUlong, UINT64_MAX)).as_integer(), std::nullopt);
  EXPECT_EQ(Value::of(number(1)).as_unsigned(), std::nullopt);
}

TEST(Amqp10Value, FindsTheFirstEntryWithAStringOrSymbolAsKey) {
  const std::string bytes = map({number(1), str("b"), sym("b"), number(2), str("b"), number(3)});
  EXPECT_EQ(shown(Value::of(bytes).find("b").value()), "long(2)");
  EXPECT_FALSE(Value::of(bytes).find("c"));
}

TEST(Amqp10Value, NoBeginningOfAValueIsAValue) {
  const std::string bytes = described(sym("a"), map({uuid, array({str("b"), str("")})}));
  EXPECT_TRUE(is_one_good_value(bytes));
  for (std::size_t size = 0; size != bytes.size(); ++size)
    EXPECT_FALSE(is_one_good_value(bytes.substr(0, size))) << size;
}

TEST(Amqp10Value, ACountMustMatchTheSize) {
  EXPECT_TRUE(is_one_good_value("\xc0\x02\x01\x40"));
  for (const std::string& bad : {"\xc0\x02\x02\x40"s, "\xc0\x03\x01\x40\x40"s, "\xc0\x00"s,
                                 "\xc1\x02\x01\x40"s, "\xc0\x02\x01\x01"s, "\xe0\x03\x01\x40\x40"s,
                                 "\xe0\x02\x01\x50"s, "\xd0\0\0\0\x04\xff\xff\xff\xff"s})
    EXPECT_FALSE(is_one_good_value(bad)) << hex(bad);
}

TEST(Amqp10Value, LimitsElementsThatTakeNoBytes) {
  EXPECT_TRUE(is_one_good_value(array(std::vector(kMaxEmptyElements, null_value))));
  EXPECT_FALSE(is_one_good_value(array(std::vector(kMaxEmptyElements + 1, null_value))));
}

TEST(Amqp10Value, LimitsNesting) {
  EXPECT_TRUE(is_one_good_value(nested_lists(kMaxNesting)));
  EXPECT_FALSE(is_one_good_value(nested_lists(kMaxNesting + 1)));
  const auto descriptors = [](std::size_t levels) {
    return std::string(levels, '\0') + std::string(levels + 1, '\x40');
  };
  EXPECT_TRUE(is_one_good_value(descriptors(kMaxNesting)));
  EXPECT_FALSE(is_one_good_value(descriptors(kMaxNesting + 1)));
  EXPECT_FALSE(is_one_good_value(descriptors(100'000)));
  EXPECT_FALSE(is_one_good_value(described(yes, nested_lists(kMaxNesting))));
}

TEST(FuzzSeeds, Amqp10Codec) {
  coney::run_seeds("amqp10", fuzz::codec);
}

}  // namespace
}  // namespace amqp10::encodings
