#include <gtest/gtest.h>

#include <limits>

#include "amqp/properties.h"
#include "broker/model/filter/message_operands.h"
#include "tests/unit/broker/model/filter/filter_fixture.h"

namespace coney::filter_test {
namespace {

using Expressions = std::initializer_list<std::string_view>;

std::string repeated(std::string_view piece, std::size_t times) {
  std::string all;
  for (; times != 0; --times) all += piece;
  return all;
}

MessageRef parcel() {
  return message_with(
      {text("port"),    text("Oslo"),
       text("crates"),  written(&Writer::int32, 7),
       text("kilos"),   written(&Writer::float64, 2.5),
       text("frozen"),  written(&Writer::boolean, true),
       text("fragile"), written(&Writer::boolean, false),
       text("seal"),    written(&Writer::binary, "\xca\xfe"),
       text("owner"),   text("O'Neil's \"Ø\""),
       text("rate"),    text("5%_a"),
       text("huge"),    written(&Writer::uint64, UINT64_MAX),
       text("least"),   number(INT64_MIN),
       text("sent"),    written(&Writer::timestamp, kNow - 1000),
       text("odd [x]"), symbol("yes"),
       text("nothing"), kNull,
       text("nested"),  list_of({number(1)}),
       text("broken"),  written(&Writer::float64, std::numeric_limits<double>::quiet_NaN()),
       text("port"),    text("a second one")});
}

class Dialects : public testing::Test {
 protected:
  explicit Dialects(Values (*filter)(std::string_view)) : filter_(filter) {}

  // Tells "false" from "unknown" by the negation.
  std::string truth_of(std::string_view expression) const {
    std::string plain = verdict(filter_(expression), *message_);
    if (plain != "no match") return plain == "match" ? "true" : plain;
    const std::string negated = "NOT (" + std::string(expression) + ")";
    return verdict(filter_(negated), *message_) == "match" ? "false" : "unknown";
  }
  void expect_all(std::string_view truth, Expressions expressions) const {
    for (const std::string_view each : expressions) EXPECT_EQ(truth_of(each), truth) << each;
  }

  Values (*filter_)(std::string_view);
  MessageRef message_ = parcel();
};

struct SqlFilter : Dialects {
  SqlFilter() : Dialects(sql) {}
};
struct JmsSelector : Dialects {
  JmsSelector() : Dialects(selector) {}
};

TEST_F(SqlFilter, LogicHasThreeValues) {
  expect_all("true",
             {"frozen", "gone OR frozen", "frozen OR gone", "crates OR frozen", "NOT NOT frozen"});
  expect_all("false", {"fragile", "gone AND fragile", "fragile AND gone", "fragile OR FALSE"});
  expect_all("unknown", {"gone", "crates", "gone AND frozen", "frozen AND gone", "fragile OR gone",
                         "crates AND TRUE", "gone = gone", "gone <> 1", "gone + 1 > 0"});
}

TEST_F(SqlFilter, OperatorsHaveTheirPrecedence) {
  expect_all("true", {"TRUE OR TRUE AND FALSE", "FALSE AND FALSE OR TRUE", "NOT crates = 8",
                      "1 + 2 * 3 = 7", "(1 + 2) * 3 = 9", "9 - 3 - 2 = 4", "8 / 4 / 2 = 1",
                      "1 - -crates = 8", "-2 * +3 = -6", "(crates > 1) = TRUE"});
  expect_all("false", {"NOT FALSE AND FALSE", "(TRUE OR TRUE) AND FALSE"});
}

TEST_F(SqlFilter, ComparesNumbersOfAllTypesAndBytes) {
  expect_all("true", {"crates = 7.0", "crates >= 7", "crates <= 7", "kilos < 3", "kilos > 2",
                      "kilos = 0.25E+1", "crates != 8", "port > 'Bergen'", "port < 'Oslo '",
                      "seal = 0xCAFE", "seal > 0x7F", "port = 0x4F736C6F", "frozen <> fragile"});
  expect_all("false", {"crates < 7", "crates > 7", "port = 'oslo'", "frozen > fragile"});
}

TEST_F(SqlFilter, UnlikeTypesAreUnequalAndHaveNoOrder) {
  expect_all("true", {"port <> 1", "frozen <> 1"});
  expect_all("false", {"crates = '7'", "frozen = 1", "port > 1", "port <= 1"});
}

TEST_F(SqlFilter, ArithmeticIsExactOrUnknown) {
  expect_all("true", {"crates / 2 = 3.5", "crates % 4 = 3", "-crates % 4 = -3", "crates % -4 = 3",
                      "huge = 18446744073709551615", "huge - 1 = 18446744073709551614",
                      "huge % 10 = 5", "least % -1 = 0", "-least = 9223372036854775808",
                      "least / -1 > 0", "huge * huge > huge", "least * 4 < least",
                      "9007199254740993 > 9007199254740992.0", "huge < 99999999999999999999999"});
  expect_all("unknown", {"crates / 0 = 1", "crates / 0.0 = 1", "crates % 0 = 1", "kilos % 2 = 0.5",
                         "1.0E308 * 10 > 0", "port + 1 = 1", "-port = 1", "+frozen"});
}

TEST_F(SqlFilter, ReadsStringsAndNames) {
  expect_all("true", {R"(owner = 'O''Neil''s "Ø"')", R"(owner = "O'Neil's ""Ø""")", "'' = ''",
                      "[odd [[x]]] = 'yes'", "a.port = 'Oslo'", "application_properties.crates=7",
                      "\tport\n=\r\f'Oslo' ", "Port IS NULL", "[date] IS NULL", "crates-1=6"});
}

TEST_F(SqlFilter, OnlySimpleValuesAreNotNull) {
  expect_all("true", {"gone IS NULL", "nothing IS NULL", "nested IS NULL", "broken IS NULL",
                      "port IS NOT NULL", "p.subject IS NULL"});
  expect_all("false", {"port IS NULL", "gone IS NOT NULL", "h.priority IS NULL"});
}

TEST_F(SqlFilter, InTakesAnyExpressions) {
  expect_all("true", {"port IN ('Rome', 'Oslo')", "crates IN (1, kilos + 4.5)",
                      "port NOT IN (1, gone)", "crates + 1 IN (8)", "frozen IN (TRUE)"});
  expect_all("false", {"port IN ('Rome', gone)", "port NOT IN (port)"});
  expect_all("unknown", {"gone IN (1)", "gone NOT IN (1)"});
}

TEST_F(SqlFilter, LikeMatchesWholeTexts) {
  expect_all("true", {"port LIKE 'Oslo'", "port LIKE 'O%'", "port LIKE '%lo'", "port LIKE 'Os%lo'",
                      "port LIKE '%s_o%'", "owner LIKE '%\"_\"'", "port NOT LIKE 'Osl'",
                      "rate LIKE '5!%!__' ESCAPE '!'", "rate LIKE '_Ø%%' ESCAPE 'Ø'",
                      "rate LIKE '5%%_a' ESCAPE '%'"});
  expect_all("false", {"port LIKE 'Osl%slo'", "port LIKE '_Oslo'", "port LIKE 'O.lo'",
                       "port LIKE 'O!%' ESCAPE '!'"});
  expect_all("unknown", {"gone LIKE '%'", "crates LIKE '7'", "seal LIKE '_%'"});
}

TEST_F(SqlFilter, UtcIsTheGivenTime) {
  expect_all("true", {"UTC() - sent = 1000"});
}

TEST_F(SqlFilter, SeesThePriorityAndEveryProperty) {
  expect_all("true", {"h.priority = 4"});
  const std::string id = written(&Writer::uint64, 12), other = text("c");
  const std::string expiry = written(&Writer::timestamp, 2001),
                    created = written(&Writer::timestamp, 1001);
  using amqp10::Value;
  message_ = message_with({},
                          {Value::of(id), "u", "t", "s", "r", Value::of(other), "ct", "ce",
                           Value::of(expiry), Value::of(created), "g", 3, "rg"},
                          {.priority = 200});
  expect_all("true", {"header.priority = 200", "p.message_id = 12", "p.user_id = 'u'", "p.to = 't'",
                      "properties.subject = 's'", "p.reply_to = 'r'", "p.correlation_id = 'c'",
                      "p.content_type = 'ct'", "p.content_encoding = 'ce'",
                      "p.absolute_expiry_time = 2001", "p.creation_time = 1001", "p.group_id = 'g'",
                      "p.group_sequence = 3", "p.reply_to_group_id = 'rg'", "subject IS NULL"});
}

TEST_F(SqlFilter, SeesMessagesOfOtherProtocols) {
  std::string headers, header;
  amqp::encode_table(headers, {{"crates", amqp::Value::int32(9)}});
  amqp::PropertyList properties;
  properties.headers = std::string_view(headers).substr(4);
  properties.priority = 2;
  properties.timestamp = 5;
  amqp::encode_content_header(header, 0, properties);
  message_ = MessageBuilder("", "key", header, 0, false).finish();
  expect_all("true", {"crates = 9", "h.priority = 2", "p.creation_time = 5000"});
}

TEST_F(SqlFilter, LeavesOutWhatRabbitMqDoesNotParse) {
  expect_all("left out", {"",
                          "port =",
                          "= 1",
                          "a b",
                          "(a",
                          "a)",
                          "a = b = c",
                          "a = NOT b",
                          "a NOT",
                          "--a > 0",
                          "a = NULL",
                          "(a) IS NULL",
                          "1 IS NULL",
                          "a IS 1",
                          "a IN ()",
                          "a IN (1,)",
                          "a IN (b = c)",
                          "a and b",
                          "true",
                          "date = 1",
                          "UTC = 1",
                          "UTC(1) > 1",
                          "a BETWEEN 1 AND 2",
                          "1. = 1",
                          ".5 = 1",
                          "1E3 = 1",
                          "1.0e3 = 1",
                          "1.0E999 = 1",
                          "0xca = a",
                          "0xC = a",
                          "_a = 1",
                          "é = 1",
                          "'open",
                          "[open",
                          "[a[b] = 1",
                          "[a\tb] = 1",
                          "p.colour = 1",
                          "p.group-id = 1",
                          "h.ttl = 1",
                          "m.x = 1",
                          "a.b.c = 1",
                          "a LIKE b",
                          "a LIKE '\n'",
                          "a LIKE 'x' ESCAPE ''",
                          "a LIKE 'x' ESCAPE 'ab'",
                          "a LIKE 'x!' ESCAPE '!'",
                          "a = '\xff'",
                          "a; b"});
}

TEST_F(SqlFilter, HasLimitsOnLengthTokensAndDepth) {
  EXPECT_EQ(truth_of("a IS NULL OR a='" + repeated("é", 4079) + "'"), "true");
  EXPECT_EQ(truth_of("a IS NULL OR a='" + repeated("é", 4080) + "'"), "left out");
  EXPECT_EQ(truth_of("NOT FALSE" + repeated(" OR a", 99)), "true");
  EXPECT_EQ(truth_of("TRUE" + repeated(" OR a", 100)), "left out");
  EXPECT_EQ(truth_of(repeated("(", 99) + "TRUE" + repeated(")", 99)), "true");
  EXPECT_EQ(truth_of(repeated("NOT ", 100) + "TRUE"), "true");
  EXPECT_EQ(truth_of(repeated("NOT ", 102) + "TRUE"), "left out");
  EXPECT_EQ(truth_of(repeated("(", 200)), "left out");
}

TEST_F(SqlFilter, SearchesOnlyShortTexts) {
  const std::string fits = repeated("a", 4095) + "b";
  message_ = message_with({text("fits"), text(fits), text("long"), text("a" + fits)});
  expect_all("true", {"fits LIKE '%a%a%b'", "long LIKE 'a%b'"});
  expect_all("unknown", {"long LIKE '%a%a%b'", "long LIKE '_%'"});
}

std::uint64_t work_of(std::string_view expression, const Message& message, bool matches) {
  std::uint64_t work = 0;
  const auto filter = MessageFilter::make(read_set(sql(expression)).expression);
  EXPECT_EQ(filter->matches(message, kNow, work), matches) << expression.substr(0, 40);
  return work;
}

TEST(FilterWork, GrowsWithWhatIsCompared) {
  const MessageRef message = message_with({text("a"), text(repeated("a", 4000))});
  const std::uint64_t search = work_of("a LIKE '%b%'", *message, false);
  EXPECT_GT(search, work_of("a LIKE 'b%'", *message, false) + 4000);
  EXPECT_GT(work_of("a LIKE '%b%' OR a LIKE '%c%'", *message, false), search + 4000);
  EXPECT_LT(work_of("TRUE OR a LIKE '%b%'", *message, true), search);
}

TEST(FilterWork, AMessageThatCostsTooMuchDoesNotMatch) {
  constexpr std::uint64_t kMost = filtering::MessageOperands::kMostWork;
  const MessageRef large = message_with({text("a"), text(std::string(2 << 20, 'a'))});
  EXPECT_LT(work_of("a = a", *large, true), kMost);
  EXPECT_EQ(work_of(repeated("a = a AND ", 40) + "TRUE", *large, false), kMost);
  EXPECT_EQ(work_of(repeated("a < a OR ", 40) + "TRUE", *large, false), kMost);
}

TEST(FilterWork, CountsEveryValueThatIsRead) {
  Values entries;
  for (int n = 0; n != 1000; ++n) entries.insert(entries.end(), {text(std::to_string(n)), kNull});
  const MessageRef message = message_with(entries);
  EXPECT_GT(work_of("[999] IS NULL", *message, true),
            work_of("[0] IS NULL", *message, true) + 10'000);
  const std::string id = list_of(entries);
  EXPECT_GT(work_of("a IS NULL", *message_with({}, {.message_id = amqp10::Value::of(id)}), true),
            10'000U);
}

TEST(FilterWork, OneFilterServesManyMessages) {
  const auto filter = MessageFilter::make(read_set(sql("n = 1")).expression);
  std::uint64_t work = 0;
  EXPECT_TRUE(filter->matches(*message_with({text("n"), number(1)}), kNow, work));
  const std::uint64_t first = work;
  EXPECT_FALSE(filter->matches(*message_with({}), kNow, work));
  EXPECT_GT(work, first);
}

// ---- JMS ----

TEST_F(JmsSelector, HasTheSyntaxOfJava) {
  expect_all("true",
             {"port = 'Oslo' and Not fragile = True", "crates = 7L", "crates = 07", "010 = 8",
              "0x1f = 31", "7. = crates", ".25e1 = kilos", "25E-1 = kilos", "2.5f = kilos",
              "7d = crates", "- -crates = 7", "$a_1 is null", "größe IS NULL", "date IS NULL",
              "\"odd [x]\" = 'yes'", "port not like '\n%'", "UTC IS NULL"});
}

TEST_F(JmsSelector, BetweenIncludesItsBounds) {
  expect_all("true", {"crates BETWEEN 7 AND 7", "crates between 1 and 9 and frozen",
                      "crates NOT BETWEEN 8 AND gone", "kilos NOT BETWEEN 1 AND 2"});
  expect_all("false", {"crates BETWEEN 8 AND gone", "crates NOT BETWEEN 7 AND 7",
                       "port BETWEEN 1 AND 2", "port NOT BETWEEN 1 AND 2"});
  expect_all("unknown", {"gone BETWEEN 1 AND 2", "crates BETWEEN 1 AND gone"});
}

TEST_F(JmsSelector, EveryComparisonOfUnlikeTypesIsFalse) {
  expect_all("false", {"port = 1", "port <> 1", "port > 1", "port >= owner"});
}

TEST_F(JmsSelector, SeesTheHeadersAsQpidJmsDoes) {
  expect_all("true", {"JMSDeliveryMode = 'NON_PERSISTENT'", "JMSPriority = 4", "JMSTimestamp = 0",
                      "JMSExpiration = 0", "JMSMessageID IS NULL", "JMSCorrelationID IS NULL"});
  const std::string created = written(&Writer::timestamp, 1001);
  message_ = message_with({},
                          {.user_id = "u",
                           .subject = "s",
                           .creation_time = amqp10::Value::of(created),
                           .group_id = "g",
                           .group_sequence = 3},
                          {.durable = true, .priority = 200});
  expect_all("true",
             {"JMSDeliveryMode = 'PERSISTENT'", "JMSPriority = 9", "JMSTimestamp = 1001",
              "JMSType = 's'", "JMSXUserID = 'u'", "JMSXGroupID = 'g'", "JMSXGroupSeq = 3"});
}

TEST_F(JmsSelector, IdsSayTheirType) {
  const auto expect_ids = [this](const std::string& id, const std::string& as_message_id,
                                 const std::string& as_correlation_id = "") {
    const amqp10::Value value = amqp10::Value::of(id);
    message_ = message_with({}, {.message_id = value, .correlation_id = value});
    const std::string& second = as_correlation_id.empty() ? as_message_id : as_correlation_id;
    expect_all("true",
               {"JMSMessageID = '" + as_message_id + "' AND JMSCorrelationID = '" + second + "'"});
  };
  expect_ids(text("ID:7"), "ID:7");
  expect_ids(text("7"), "ID:AMQP_NO_PREFIX:7", "7");
  expect_ids(text("ID:AMQP_ULONG:7"), "ID:AMQP_STRING:ID:AMQP_ULONG:7");
  expect_ids(written(&Writer::uint64, 7), "ID:AMQP_ULONG:7");
  expect_ids(written(&Writer::binary, "\xca\x01"), "ID:AMQP_BINARY:CA01");
  expect_ids(written(&Writer::uuid, "JKLMNOPQRSTUVWXZ"),
             "ID:AMQP_UUID:4a4b4c4d-4e4f-5051-5253-54555657585a");
}

TEST_F(JmsSelector, AnInvalidOneIsRefused) {
  expect_all("refused",
             {"port =", "1 + 2", "'text'", "1 AND frozen", "NOT 1", "'a' + 1 = 2", "port > 'a'",
              "1 LIKE 'a'", "a BETWEEN 1", "a BETWEEN 'a' AND 'b'", "09 = 1", "0x = 1",
              "p.subject = 'a'", "[a] = 1", "UTC() > 1", "JMSXDeliveryCount > 1"});
}

}  // namespace
}  // namespace coney::filter_test
