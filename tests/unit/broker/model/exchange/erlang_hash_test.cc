#include "broker/model/exchange/erlang_hash.h"

#include <gtest/gtest.h>

#include <cstdint>
#include <limits>
#include <string>

namespace coney {
namespace {

using amqp::Table;
using amqp::Value;

// What Erlang/OTP 25 answered to erlang:phash2/1.
TEST(ErlangHash, IsErlangs) {
  EXPECT_EQ(erlang_hash(""), 13708901u);
  EXPECT_EQ(erlang_hash("a"), 112802447u);
  EXPECT_EQ(erlang_hash("hello"), 47480723u);
  EXPECT_EQ(erlang_hash("twelve bytes"), 93359736u);
  EXPECT_EQ(erlang_hash("a longer routing.key with more than 24"), 33710983u);
}

// The key under which RabbitMQ 4.3 lists a binding with these arguments, as a number.
std::uint32_t recorded(std::string_view base64url) {
  constexpr std::string_view kDigits =
      "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789-_";
  std::uint64_t bits = 0;
  for (char c : base64url) bits = bits << 6 | kDigits.find(c);
  return static_cast<std::uint32_t>(bits >> 4);
}

Value typed(char tag, std::int64_t value) {
  return {tag, value};
}

TEST(ErlangHash, OfArgumentsIsRabbitMqsForEveryType) {
  constexpr std::int64_t kSmall = 1 << 27;
  const std::pair<const char*, Value> cases[] = {
      {"pb_1AA", typed('b', 5)},
      {"3IGy1w", typed('b', -5)},
      {"Erhr5Q", typed('B', 200)},
      {"Y33Akg", typed('s', -300)},
      {"k1-Wow", typed('u', 40000)},
      {"yHCS9Q", typed('I', -1)},
      {"BpUHaQ", typed('I', kSmall - 1)},
      {"7J75QQ", typed('I', kSmall)},
      {"y604zA", typed('I', -kSmall)},
      {"MU4RzA", typed('I', -kSmall - 1)},
      {"qVRyAA", typed('i', 4'000'000'000)},
      {"X-U88w", typed('l', std::int64_t{1} << 40)},
      {"OLZfIQ", typed('l', -(std::int64_t{1} << 40))},
      {"Zkqn1A", typed('l', std::numeric_limits<std::int64_t>::max())},
      {"X43cKg", typed('l', std::numeric_limits<std::int64_t>::min())},
      {"gGc6_Q", Value::timestamp(1'700'000'000)},
      {"YO_9ZQ", Value::timestamp((std::uint64_t{1} << 63) + 5)},
      {"b9vvhA", {'f', 1.5}},
      {"WZzTWQ", {'d', 0.1}},
      {"igZXKw", {'d', -0.0}},
      {"elSLAg", {'D', amqp::Decimal{2, 12345}}},
      {"oyniPg", {'D', amqp::Decimal{2, -12345}}},
      {"NXOA7w", Value::boolean(true)},
      {"aqhYnw", Value::boolean(false)},
      {"Hdr9vw", Value::void_value()},
      {"NvkYeA", {'x', std::string("\xff\0", 2)}},
      {"bdi93w", Value::text("")},
      {"R14WPA", Value::text("123456789012")},
      {"cpqB3Q", Value::text("12345678901234567890123")},
      {"W8Ut4g", Value::array({})},
      {"TU5jnQ", Value::array({Value::int32(1), Value::text("two")})},
      {"chy27A", Value::array({Value::array({Value::boolean(false)})})},
      {"E_q8SA", Value::table({})},
      {"C0y1lg", Value::table({{"k", Value::int32(7)}, {"a", Value::boolean(true)}})},
  };
  for (const auto& [key, value] : cases) {
    EXPECT_EQ(erlang_hash(Table{{"k", value}}), recorded(key)) << key;
  }
}

TEST(ErlangHash, CountsEveryArgument) {
  const Table two{{"a", Value::int32(1)}, {"x-match", Value::text("all")}};
  EXPECT_EQ(erlang_hash(two), recorded("o9cLCw"));
}

struct Jump {
  std::uint64_t key, buckets, bucket;
};

// Computed by Erlang/OTP 25 with its rand module, algorithm exs1024s.
TEST(JumpHash, JumpsAsWithErlangsGenerator) {
  constexpr Jump kJumps[] = {{0, 1, 0},
                             {0, 2, 0},
                             {0, 10, 4},
                             {0, 1000, 807},
                             {1, 3, 2},
                             {1, 100, 29},
                             {1, 1000, 856},
                             {5, 100, 65},
                             {123456, 2, 1},
                             {123456, 10, 1},
                             {123456, 100, 45},
                             {123456, 1000, 706},
                             {134217727, 100, 74},
                             {134217727, 2, 0},
                             {134217727, 1000, 220}};
  for (const Jump& jump : kJumps) {
    EXPECT_EQ(jump_hash(jump.key, jump.buckets), jump.bucket) << jump.key << " " << jump.buckets;
  }
}

TEST(JumpHash, OneMoreBucketTakesItsShareAndMovesNothingElse) {
  constexpr int kKeys = 10'000;
  for (std::uint64_t buckets : {1u, 2u, 7u, 50u}) {
    int moved = 0;
    for (int n = 0; n != kKeys; ++n) {
      const std::uint64_t key = erlang_hash("key" + std::to_string(n));
      const std::uint64_t before = jump_hash(key, buckets);
      const std::uint64_t after = jump_hash(key, buckets + 1);
      EXPECT_TRUE(after == before || after == buckets);
      moved += after != before ? 1 : 0;
    }
    const double share = static_cast<double>(kKeys) / static_cast<double>(buckets + 1);
    EXPECT_NEAR(moved, share, share * 0.25);
  }
}

TEST(JumpHash, TakesEveryNumberOfBuckets) {
  for (std::uint64_t key = 0; key != 1000; ++key) {
    EXPECT_LT(jump_hash(key, (1ull << 53) - 1), (1ull << 53) - 1);
  }
}

}  // namespace
}  // namespace coney
