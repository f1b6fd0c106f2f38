#pragma once
// Which messages of a queue a request is about: what its query says of routing key, exchange,
// headers, properties, age and body. Text is compared as it is, a body has it somewhere; with
// use_regex the expressions are searched, in a body only those that take time linear in it. An age
// that is known roughly matches when it does for certain. With `exact`, a body matches by its
// unpacked contents, and a header by its exact_text().

#include <cstdint>
#include <functional>
#include <optional>
#include <string>
#include <vector>

#include "broker/base/pattern/pattern.h"
#include "broker/queue/interfaces/browsing.h"
#include "mgmt-ui/base/body/faults.h"
#include "mgmt-ui/base/http/request.h"

namespace coney::management {

class TextMatch {
 public:
  enum class Kind : std::uint8_t { kEqual, kContained, kExpression };

  // Of one of the other kinds than kExpression.
  TextMatch(std::string text, Kind kind) : text_(std::move(text)), kind_(kind) {}
  explicit TextMatch(Pattern expression)
      : kind_(Kind::kExpression), expression_(std::move(expression)) {}
  bool matches(std::string_view text) const;

 private:
  std::string text_;
  Kind kind_;
  Pattern expression_;
};

class MessageFilter {
 public:
  // What is wrong becomes a fault of its parameter.
  static MessageFilter parse(const Request& request, Faults& faults);
  // Reads text, message_id and correlation_id too, and is always exact.
  static MessageFilter parse_search(const Request& request, Faults& faults);

  using Condition = std::function<bool(const BrowsedMessage&)>;
  static MessageFilter of(Condition condition) {
    MessageFilter filter;
    filter.condition_ = std::move(condition);
    return filter;
  }

  // Nothing is asked for: all match.
  bool is_empty() const;
  struct Effort {
    std::size_t unpacked_bytes = 0;
    bool is_partly_unpacked = false;  // The rest of the body might have matched.
  };
  bool matches(const BrowsedMessage& message, Effort& effort) const;
  bool matches(const BrowsedMessage& message) const {
    Effort ignored;
    return matches(message, ignored);
  }
  // Bytes that matching has to read of a message, roughly.
  std::size_t cost(const Message& message) const {
    return 128 + message.header().size() + (body_ || text_ ? message.body().size() : 0);
  }

 private:
  struct Named {
    std::string name;
    std::optional<TextMatch> value;  // none: whatever it is
  };

  bool matches_age(const MessageAge& age) const;
  bool matches_properties(const Message& message) const;
  bool matches_exact_headers(const Message& message) const;
  bool matches_ids(const Message& message) const;
  bool matches_body(const TextMatch& wanted, const Message& message, Effort& effort) const;

  std::optional<TextMatch> routing_key_, exchange_, body_, text_, message_id_, correlation_id_;
  bool is_exact_ = false;
  std::vector<Named> headers_, properties_;
  Condition condition_;
  std::optional<double> least_age_, most_age_;  // seconds
};

}  // namespace coney::management
