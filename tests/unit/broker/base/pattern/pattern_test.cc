#include "broker/base/pattern/pattern.h"

#include <gtest/gtest.h>

#include <string>
#include <thread>
#include <vector>

namespace coney {
namespace {

Pattern compiled(std::string_view expression, const PatternRules& rules = {}) {
  auto pattern = Pattern::compile(expression, rules);
  if (pattern) return *pattern;
  ADD_FAILURE() << expression << ": " << pattern.error().message;
  return {};
}

bool matches(std::string_view expression, std::string_view text, const PatternRules& rules = {}) {
  return compiled(expression, rules).matches(text);
}

TEST(Pattern, LooksAround) {
  EXPECT_TRUE(matches("^(?!amq\\.).*", "orders"));
  EXPECT_FALSE(matches("^(?!amq\\.).*", "amq.topic"));
  EXPECT_TRUE(matches("^(?=.*eu)(?=.*new)", "orders.new.eu"));
  EXPECT_FALSE(matches("^(?=.*eu)(?=.*new)", "orders.eu"));
  EXPECT_TRUE(matches("(?<=\\.)dead$", "orders.dead"));
  EXPECT_FALSE(matches("(?<!orders)\\.dead$", "orders.dead"));
}

TEST(Pattern, RefersBack) {
  EXPECT_TRUE(matches("^(\\w+)\\.\\1$", "eu.eu"));
  EXPECT_FALSE(matches("^(\\w+)\\.\\1$", "eu.us"));
  EXPECT_TRUE(matches("^(?<part>a+)-\\k<part>$", "aa-aa"));
}

TEST(Pattern, KnowsWhatElseIsPerls) {
  EXPECT_TRUE(matches("^(?>a+)b", "aab"));
  EXPECT_FALSE(matches("^a++a", "aaa"));
  EXPECT_TRUE(matches("^a{1500}$", std::string(1500, 'a')));
  EXPECT_TRUE(matches("^q (?#the shard) \\d", "q  7"));
}

TEST(Pattern, OnlyWhatNeedsItIsNotLinear) {
  for (const char* expression : {"", "^a|b$", "(a+)+$", "(?i)x", "\\bq\\d{1,3}"}) {
    EXPECT_TRUE(compiled(expression).is_linear()) << expression;
  }
  EXPECT_FALSE(compiled("(?=a)").is_linear());
}

// Both ways to match have to read the same rules.
TEST(Pattern, RulesHoldWithAndWithoutLookAround) {
  for (const std::string look : {"", "(?=)"}) {
    const auto is = [&](const std::string& expression, std::string_view text,
                        const PatternRules& rules) {
      return matches(look + expression, text, rules);
    };
    EXPECT_TRUE(is("^gr.n$", "gr\xC3\xBCn", {.utf8 = true}));
    EXPECT_FALSE(is("^gr.n$", "gr\xC3\xBCn", {}));
    EXPECT_TRUE(is("^gr..n$", "gr\xC3\xBCn", {}));
    EXPECT_TRUE(is("^\xff.$", "\xff\xfe", {}));
    EXPECT_TRUE(is("n$", "\xff n", {.utf8 = true}));  // not UTF-8, and not a reason to fail
    EXPECT_TRUE(is("^Q", "q", {.ignore_case = true}));
    EXPECT_FALSE(is("^Q", "q", {}));
    EXPECT_TRUE(is("a.b", "a\nb", {.dot_is_any = true}));
    EXPECT_FALSE(is("a.b", "a\nb", {}));
    EXPECT_TRUE(is("a|ab", "ab", {.whole = true}));
    EXPECT_FALSE(is("a", "ab", {.whole = true}));
    EXPECT_FALSE(is("a", "ba", {.whole = true}));
    EXPECT_FALSE(is("a$", "a\n", {}));
    EXPECT_TRUE(is("", "", {}));
  }
}

TEST(Pattern, FaultsHaveRabbitMqsWordsAndTheirPlace) {
  const auto fault = [](std::string_view expression) {
    auto pattern = Pattern::compile(expression);
    EXPECT_FALSE(pattern) << expression;
    return pattern ? "" : pattern.error().message + " " + std::to_string(pattern.error().position);
  };
  EXPECT_EQ(fault("("), "missing closing parenthesis 1");
  EXPECT_EQ(fault("a)b"), "unmatched closing parenthesis 1");
  EXPECT_EQ(fault("*a"), "quantifier does not follow a repeatable item 0");
  EXPECT_EQ(fault("[z-a]b"), "range out of order in character class 3");
  EXPECT_EQ(fault("a\\"), "\\ at end of pattern 2");
  EXPECT_EQ(fault(std::string(5000, 'a')), "longer than 4096 bytes 4096");
}

TEST(Pattern, MemoryAndTimeAreBounded) {
  EXPECT_FALSE(Pattern::compile("((((a{100}){100}){100}){100})"));
  EXPECT_FALSE(Pattern::compile("(?=a)((((a{100}){100}){100}){100})"));
  EXPECT_FALSE(Pattern::compile(std::string(4000, '(') + std::string(4000, ')')));
  // Without limits these would take longer than anybody waits.
  const std::string name(250, 'a');
  EXPECT_FALSE(matches("^(?=a)(a+)+$", name + "b"));
  EXPECT_FALSE(matches("(?=a)(a|aa)+$", name + "b"));
  EXPECT_FALSE(matches("(a*)*\\1b$", name));
}

TEST(Pattern, IsSharedByThreads) {
  const Pattern pattern = compiled("^(?!x)q-\\d+$");
  std::vector<std::thread> threads;
  threads.reserve(4);
  for (int t = 0; t < 4; ++t) {
    threads.emplace_back([copy = pattern, t] {
      for (int i = 0; i < 1000; ++i) {
        EXPECT_TRUE(copy.matches("q-" + std::to_string(i + t)));
        EXPECT_FALSE(copy.matches("q-" + std::to_string(i) + "x"));
      }
    });
  }
  for (std::thread& thread : threads) thread.join();
}

TEST(Pattern, AQuotedTextMatchesItselfAlone) {
  for (const std::string text : {".*|(?=a)", "a b\\1", "gr\xC3\xBCn"}) {
    for (const char* look : {"", "(?!x)"}) {
      const std::string expression = look + quoted_for_pattern(text);
      EXPECT_TRUE(matches(expression, text, {.whole = true})) << expression;
      EXPECT_FALSE(matches(expression, "anything", {.whole = true})) << expression;
    }
  }
}

}  // namespace
}  // namespace coney
