#pragma once
// Exchange type "x-regex", Coney's own: a binding's key is a regular expression (Pattern) that a
// message's whole routing key has to match. As for topic patterns nothing is implied in front or
// behind: "order" matches "order" alone, "order.*" every key that starts so, ".*" everything. '.'
// is any character, the line feed too; characters are those of UTF-8.
//
// Expressions are matched many at once: kBlock of them form one automaton. The latest are matched
// one by one until there are enough for the next block, so that a binding costs little. So are for
// ever those that no automaton can match: with look-around or back-references.

#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "broker/base/pattern/pattern.h"
#include "broker/base/shared/lazy.h"
#include "broker/base/shared/shared_map.h"
#include "broker/model/exchange/binding_index.h"
#include "broker/model/exchange/destination_set.h"
#include "broker/model/exchange/exchange_type.h"

namespace coney {

// The key is an expression whose program is not too large (some hundred states).
std::optional<ArgumentFault> check_regex_binding(const BindingCheck& binding);

class RegexExchange final : public BindingIndex {
 public:
  static constexpr std::size_t kBlock = 128;

  static std::unique_ptr<BindingIndex> make(const amqp::Table& exchange_arguments);
  RegexExchange();
  RegexExchange(const RegexExchange& other);
  ~RegexExchange() override;

  std::unique_ptr<BindingIndex> copy() const override;
  void add(std::string_view routing_key, const amqp::Table& arguments,
           DestinationIndex destination) override;
  void remove(std::string_view routing_key, const amqp::Table& arguments,
              DestinationIndex destination) override;
  void match(std::string_view routing_key, std::string_view headers,
             std::vector<DestinationIndex>& out) const override;
  bool empty() const override { return by_expression_.empty(); }

 private:
  using PatternId = std::uint32_t;
  static constexpr std::uint32_t kNone = UINT32_MAX;

  struct Block;
  struct Binding {
    std::string expression;
    DestinationSet destinations;
    // Made when it is needed: of patterns in no block, and where memory for a block's automaton is
    // short.
    Lazy<Pattern> alone;
    std::uint32_t block = kNone;  // its number; kNone: among the latest or apart
  };

  void match_alone(const Binding& pattern, std::string_view routing_key,
                   std::vector<DestinationIndex>& out) const;
  void match_block(const Block& block, std::string_view routing_key,
                   std::vector<DestinationIndex>& out) const;
  Binding& edit(PatternId id) { return patterns_.edit(id).edit(); }
  void file(PatternId id);
  void seal_block();
  void take_out(PatternId id);
  void dissolve_block(std::uint32_t number);

  SharedSlots<Shared<Binding>> patterns_;
  TextMap<PatternId> by_expression_;
  SharedVector<Shared<Block>> blocks_;
  std::vector<PatternId> latest_;
  SharedSet<PatternId> apart_;  // in no automaton
};

}  // namespace coney
