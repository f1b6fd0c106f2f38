#include "broker/model/exchange/regex_exchange.h"

#include <re2/set.h>

#include <algorithm>
#include <utility>

namespace coney {
namespace {

// Program and automaton of one expression; a block has as much for each of its own.
constexpr std::int64_t kMemoryPerPattern = 64 << 10;

re2::RE2::Options options(std::size_t patterns) {
  re2::RE2::Options options;
  options.set_log_errors(false);
  options.set_dot_nl(true);
  options.set_never_capture(true);
  options.set_max_mem(kMemoryPerPattern * static_cast<std::int64_t>(patterns));
  return options;
}

re2::StringPiece piece(std::string_view text) {
  return {text.data(), text.size()};
}

constexpr PatternRules kRules{
    .utf8 = true, .dot_is_any = true, .whole = true, .memory = kMemoryPerPattern};

}  // namespace

std::optional<ArgumentFault> check_regex_binding(const BindingCheck& binding) {
  const auto compiled = Pattern::compile(binding.routing_key, kRules);
  if (compiled) return std::nullopt;
  return precondition_failed("the binding key '" + std::string(binding.routing_key) +
                             "' is not a regular expression: " + compiled.error().message);
}

struct RegexExchange::Block {
  std::shared_ptr<re2::RE2::Set> set;  // null: more than the memory allows
  std::vector<PatternId> patterns;     // by their numbers in the set; kNone: gone
  std::size_t live = 0;
};

std::unique_ptr<BindingIndex> RegexExchange::make(const amqp::Table&) {
  return std::make_unique<RegexExchange>();
}

RegexExchange::RegexExchange() = default;
RegexExchange::RegexExchange(const RegexExchange& other) = default;
RegexExchange::~RegexExchange() = default;

std::unique_ptr<BindingIndex> RegexExchange::copy() const {
  return std::make_unique<RegexExchange>(*this);
}

void RegexExchange::add(std::string_view routing_key, const amqp::Table&,
                        DestinationIndex destination) {
  if (!by_expression_.contains(routing_key)) {
    const PatternId id = by_expression_.edit(routing_key) = patterns_.add({});
    edit(id).expression = routing_key;
    file(id);
  }
  edit(*by_expression_.find(routing_key)).destinations.add(destination);
}

void RegexExchange::remove(std::string_view routing_key, const amqp::Table&,
                           DestinationIndex destination) {
  const PatternId* found = by_expression_.find(routing_key);
  if (!found) return;
  const PatternId id = *found;
  edit(id).destinations.remove(destination);
  if (!patterns_[id]->destinations.empty()) return;
  by_expression_.erase(routing_key);
  take_out(id);
}

void RegexExchange::match(std::string_view routing_key, std::string_view,
                          std::vector<DestinationIndex>& out) const {
  blocks_.for_each([&](const Shared<Block>& block) { match_block(*block, routing_key, out); });
  for (PatternId id : apart_) match_alone(*patterns_[id], routing_key, out);
  for (PatternId id : latest_) match_alone(*patterns_[id], routing_key, out);
}

void RegexExchange::match_alone(const Binding& pattern, std::string_view routing_key,
                                std::vector<DestinationIndex>& out) const {
  const Pattern& alone = pattern.alone.get([&pattern] {
    auto compiled = Pattern::compile(pattern.expression, kRules);
    return compiled ? std::move(*compiled) : Pattern();
  });
  if (alone.matches(routing_key)) pattern.destinations.append_to(out);
}

void RegexExchange::match_block(const Block& block, std::string_view routing_key,
                                std::vector<DestinationIndex>& out) const {
  thread_local std::vector<int> matched;
  re2::RE2::Set::ErrorInfo error{};
  if (block.set) {
    block.set->Match(piece(routing_key), &matched, &error);
    if (error.kind == re2::RE2::Set::kNoError) {
      for (int number : matched) {
        const PatternId id = block.patterns[static_cast<std::size_t>(number)];
        if (id != kNone) patterns_[id]->destinations.append_to(out);
      }
      return;
    }
  }
  for (PatternId id : block.patterns) {
    if (id != kNone) match_alone(*patterns_[id], routing_key, out);
  }
}

void RegexExchange::file(PatternId id) {
  edit(id).block = kNone;
  latest_.push_back(id);
  if (latest_.size() == kBlock) seal_block();
}

void RegexExchange::seal_block() {
  Shared<Block> sealed;
  Block* const block = &sealed.edit();
  block->set = std::make_shared<re2::RE2::Set>(options(kBlock), re2::RE2::ANCHOR_BOTH);
  for (PatternId id : std::exchange(latest_, {})) {
    if (block->set->Add(piece(patterns_[id]->expression), nullptr) < 0) {
      apart_.insert(id);
      continue;
    }
    edit(id).alone.reset();
    edit(id).block = static_cast<std::uint32_t>(blocks_.size());
    block->patterns.push_back(id);
  }
  block->live = block->patterns.size();
  if (block->live == 0) return;
  if (!block->set->Compile()) block->set.reset();
  blocks_.push_back(std::move(sealed));
}

void RegexExchange::take_out(PatternId id) {
  const std::uint32_t number = patterns_[id]->block;
  patterns_.remove(id);
  if (number == kNone) {
    if (std::erase(latest_, id) == 0) apart_.erase(id);
    return;
  }
  Block& block = blocks_.edit(number).edit();
  *std::ranges::find(block.patterns, id) = kNone;
  if (--block.live <= kBlock / 4) dissolve_block(number);
}

// What is left of it joins the latest.
void RegexExchange::dissolve_block(std::uint32_t number) {
  const Shared<Block> last = blocks_.back();
  const Shared<Block> gone = std::exchange(blocks_.edit(number), last);
  blocks_.pop_back();
  if (number < blocks_.size()) {
    for (PatternId id : blocks_[number]->patterns) {
      if (id != kNone) edit(id).block = number;
    }
  }
  for (PatternId id : gone->patterns) {
    if (id != kNone) file(id);
  }
}

}  // namespace coney
