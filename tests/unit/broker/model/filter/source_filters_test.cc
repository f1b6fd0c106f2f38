#include <gtest/gtest.h>

#include "tests/fuzz/filter_entry.h"
#include "tests/unit/broker/model/filter/filter_fixture.h"
#include "tests/unit/persistence/fuzz_seeds.h"

namespace coney::filter_test {
namespace {

Values named(std::string_view descriptor, const std::string& value) {
  return {symbol(descriptor), described(descriptor, value)};
}
Values offset(const std::string& value) {
  return named("rabbitmq:stream-offset-spec", value);
}
Values bloom(const std::string& value) {
  return named("rabbitmq:stream-filter", value);
}
Values properties(const Values& entries) {
  return named("amqp:properties-filter", map_of(entries));
}
Values application(const Values& entries) {
  return named("amqp:application-properties-filter", map_of(entries));
}
Values joined(std::initializer_list<Values> parts) {
  Values all;
  for (const Values& part : parts) all.insert(all.end(), part.begin(), part.end());
  return all;
}

void expect_argument(const Values& filter, const std::string& key, const amqp::Value& value) {
  const SourceFilters read = read_set(filter);
  EXPECT_EQ(read.arguments, (amqp::Table{{key, value}}));
  EXPECT_EQ(read.accepted, map_of(filter));
  EXPECT_EQ(read.expression + read.left_out, "");
}

void expect_left_out(const Values& filter, FilteredSource source = FilteredSource::kStream) {
  const SourceFilters read = read_set(filter, source);
  EXPECT_EQ(read.accepted, map_of({}));
  EXPECT_TRUE(read.arguments.empty() && read.expression.empty() && !read.refusal);
  EXPECT_NE(read.left_out, "");
}

TEST(SourceFilters, ASourceWithoutFiltersHasNone) {
  const SourceFilters read = read_source_filters({}, FilteredSource::kStream);
  EXPECT_EQ(read.accepted + read.expression + read.left_out, "");
}

TEST(SourceFilters, AnOffsetBecomesAnArgument) {
  using amqp::Value;
  expect_argument(offset(text("first")), "x-stream-offset", Value::text("first"));
  expect_argument(offset(symbol("7D")), "x-stream-offset", Value::text("7D"));
  expect_argument(offset(written(&Writer::uint32, 5)), "x-stream-offset", Value::int64(5));
  expect_argument(offset(written(&Writer::uint64, UINT64_MAX)), "x-stream-offset",
                  Value::int64(INT64_MAX));
  expect_argument(offset(written(&Writer::timestamp, 1234)), "x-stream-offset-ms",
                  Value::int64(1234));
  expect_argument(offset(written(&Writer::timestamp, -1)), "x-stream-offset-ms", Value::int64(0));
  expect_left_out(offset(number(-1)));
  expect_left_out(offset(kNull));
}

TEST(SourceFilters, BloomValuesBecomeArguments) {
  using amqp::Value;
  expect_argument(bloom(text("a")), "x-stream-filter", Value::text("a"));
  expect_argument(bloom(list_of({text("a"), number(1), text("b")})), "x-stream-filter",
                  Value::array({Value::text("a"), Value::text("b")}));
  expect_argument(named("rabbitmq:stream-match-unfiltered", written(&Writer::boolean, true)),
                  "x-stream-match-unfiltered", Value::boolean(true));
  expect_left_out(bloom(list_of({})));
  expect_left_out(bloom(map_of({text("a"), text("b")})));
  expect_left_out(bloom(list_of(Values(1025, text("a")))));
  expect_left_out(named("rabbitmq:stream-match-unfiltered", text("true")));
}

TEST(SourceFilters, UnknownOnesAreLeftOutAndReported) {
  expect_left_out({symbol("rabbitmq:stream-offset-spec"), text("first")});
  expect_left_out({symbol("zero"), described(0, text("first"))});
  expect_left_out(named("amqp:sql-filter", text("a = 1")));
  const SourceFilters read =
      read_set(joined({named("odd", kNull), offset(number(1)), sql("a = = 1")}));
  EXPECT_EQ(read.accepted, map_of(offset(number(1))));
  EXPECT_EQ(read.left_out, "'sql-filter': it has no operand at offset 4; 'odd': it is unknown");
}

TEST(SourceFilters, NumbersAreDescriptorsToo) {
  const MessageRef message = message_with({text("n"), number(1)}, {.subject = "s"});
  for (const std::int64_t n : {1, 2}) {
    const char* const expected = n == 1 ? "match" : "no match";
    const std::string condition = text("n = " + std::to_string(n));
    const std::string subject = map_of({symbol("subject"), text(n == 1 ? "s" : "t")});
    EXPECT_EQ(verdict({symbol("sql-filter"), described(0x120, condition)}, *message), expected);
    EXPECT_EQ(verdict({symbol("x"), described(0x468c00000004, condition)}, *message), expected);
    EXPECT_EQ(verdict({symbol("x"), described(0x173, subject)}, *message), expected);
    EXPECT_EQ(verdict({symbol("x"), described(0x174, map_of({text("n"), number(n)}))}, *message),
              expected);
  }
}

TEST(SourceFilters, TheLaterOfTwoRivalsStays) {
  const Values by_name = application({text("n"), number(1)}), by_sql = sql("n = 2");
  EXPECT_EQ(read_set(joined({by_name, by_sql})).accepted, map_of(by_sql));
  EXPECT_EQ(read_set(joined({by_sql, by_name})).accepted, map_of(by_name));
  EXPECT_EQ(read_set(joined({offset(number(1)), offset(number(2))})).accepted,
            map_of(offset(number(2))));
}

TEST(SourceFilters, AMessageHasToPassAllInForce) {
  const Values all = joined({properties({symbol("subject"), text("s")}),
                             application({text("n"), number(1)}), selector("m = 2")});
  const auto verdict_on = [&all](std::string_view subject, int n, int m) {
    return verdict(
        all, *message_with({text("n"), number(n), text("m"), number(m)}, {.subject = subject}));
  };
  EXPECT_EQ(read_set(all).accepted, map_of(all));
  EXPECT_EQ(verdict_on("s", 1, 2), "match");
  EXPECT_EQ(verdict_on("t", 1, 2), "no match");
  EXPECT_EQ(verdict_on("s", 0, 2), "no match");
  EXPECT_EQ(verdict_on("s", 1, 0), "no match");
}

TEST(SourceFilters, AQueueClaimsNoFilterAndRefusesASelector) {
  for (const Values& each :
       {offset(text("first")), bloom(text("a")), sql("a"), application({text("n"), kNull})})
    expect_left_out(each, FilteredSource::kQueue);
  const SourceFilters read = read_set(selector("a = 1"), FilteredSource::kQueue);
  EXPECT_TRUE(read.refusal && !read.is_invalid);
  EXPECT_FALSE(read_set(selector(" "), FilteredSource::kQueue).refusal);
}

TEST(SourceFilters, ABrowserHasConditionsButNoOffsets) {
  expect_left_out(offset(text("first")), FilteredSource::kBrowser);
  EXPECT_NE(read_set(sql("a"), FilteredSource::kBrowser).expression, "");
  EXPECT_NE(read_set(selector("a"), FilteredSource::kBrowser).expression, "");
}

TEST(SourceFilters, ASelectorIsNeverLeftOut) {
  for (const Values& each : {selector("a ="), joined({selector("a"), selector("b")}),
                             named("apache.org:selector-filter:string", number(1))}) {
    const SourceFilters read = read_set(each, FilteredSource::kBrowser);
    EXPECT_TRUE(read.refusal && read.is_invalid);
  }
}

TEST(PropertyFilter, MatchesValuesPrefixesAndSuffixes) {
  const MessageRef message = message_with(
      {}, {.to = "&co", .subject = "ship.left", .content_type = "a/b", .group_sequence = 3});
  const auto on = [&message](std::string_view key, const std::string& value) {
    return verdict(properties({symbol(key), value}), *message);
  };
  for (const char* each : {"ship.left", "&p:ship", "&s:.left", "&p:"})
    EXPECT_EQ(on("subject", text(each)), "match") << each;
  for (const char* each : {"ship", "&p:left", "&s:ship", "&p:ship.left.", "ship%"})
    EXPECT_EQ(on("subject", text(each)), "no match") << each;
  EXPECT_EQ(on("to", text("&&co")), "match");
  EXPECT_EQ(on("content-type", symbol("a/b")), "match");
  EXPECT_EQ(on("content-type", symbol("&p:a")), "no match");
  EXPECT_EQ(on("group-sequence", written(&Writer::uint32, 3)), "match");
  EXPECT_EQ(on("reply-to-group-id", text("&p:")), "no match");
}

TEST(PropertyFilter, MatchesApplicationPropertiesAcrossTypes) {
  const MessageRef message =
      message_with({text("n"), written(&Writer::int8, 3), text("s"), symbol("abc")});
  const auto on = [&message](const Values& entries) {
    return verdict(application(entries), *message);
  };
  EXPECT_EQ(on({text("n"), written(&Writer::float32, 3), text("s"), text("&s:bc")}), "match");
  EXPECT_EQ(on({text("n"), kNull}), "match");
  EXPECT_EQ(on({text("gone"), kNull}), "no match");
  EXPECT_EQ(on({text("n"), text("3")}), "no match");
  EXPECT_EQ(on({text("n"), list_of({})}), "no match");
}

TEST(PropertyFilter, AMalformedOneIsLeftOut) {
  Values many;
  for (int n = 0; n != 16; ++n) many.insert(many.end(), {text(std::to_string(n)), kNull});
  EXPECT_EQ(read_set(application(many)).left_out, "");
  expect_left_out(application(joined({many, {text("17th"), kNull}})));
  expect_left_out(application({}));
  expect_left_out(application({symbol("n"), number(1)}));
  expect_left_out(application({text("n"), text("&x:y")}));
  expect_left_out(application({text("n"), text(std::string(200'000, 'a'))}));
  expect_left_out(properties({symbol("colour"), text("a")}));
  expect_left_out(properties({text("subject"), text("a")}));
  expect_left_out(properties({symbol("subject"), number(1)}));
  expect_left_out(named("amqp:properties-filter", text("a")));
}

TEST(MessageFilter, IsNotMadeFromAMalformedExpression) {
  const std::string good = read_set(sql("a")).expression;
  EXPECT_TRUE(MessageFilter::make(good));
  for (const std::string& each : {good.substr(0, good.size() - 1), good + good, good + kNull,
                                  sql("a =")[1], offset(number(1))[1]})
    EXPECT_FALSE(MessageFilter::make(each));
}

TEST(FuzzSeeds, Filter) {
  run_seeds("filter", fuzz::filter);
}

}  // namespace
}  // namespace coney::filter_test
