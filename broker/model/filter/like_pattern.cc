#include "broker/model/filter/like_pattern.h"

#include <algorithm>

#include "amqp/wire.h"

namespace coney::filtering {
namespace {

bool continues_character(char byte) {
  return (byte & 0xc0) == 0x80;
}

}  // namespace

std::string_view first_character(std::string_view text) {
  std::size_t size = 1;
  while (size < text.size() && continues_character(text[size])) ++size;
  return text.substr(0, size);
}

std::size_t count_characters(std::string_view text) {
  return text.size() - static_cast<std::size_t>(std::ranges::count_if(text, continues_character));
}

// ---- building ----

std::optional<LikePattern> LikePattern::parse(std::string_view pattern, std::string_view escape) {
  LikePattern like;
  like.states_.emplace_back();
  bool is_escaped = false;
  while (!pattern.empty()) {
    const std::string_view character = first_character(pattern);
    pattern.remove_prefix(character.size());
    if (is_escaped || (character != escape && character != "%" && character != "_")) {
      like.add_literal(character);
    } else if (character != escape) {
      character == "%" ? like.add_any_text() : like.add_any_character();
    }
    is_escaped = !is_escaped && character == escape;
  }
  if (is_escaped) return std::nullopt;
  if (!like.needs_search_) like.states_ = std::vector<States>();
  return like;
}

LikePattern LikePattern::between(std::string_view prefix, std::string_view suffix) {
  LikePattern like;
  like.prefix_ = prefix;
  like.suffix_ = suffix;
  like.has_gap_ = true;
  return like;
}

LikePattern::States& LikePattern::add_state() {
  return ++last_state_ % 64 == 0 ? states_.emplace_back() : states_.back();
}

void LikePattern::add_literal(std::string_view bytes) {
  (has_gap_ ? suffix_ : prefix_).append(bytes);
  for (const char each : bytes) {
    const auto byte = static_cast<std::uint8_t>(each);
    States& states = add_state();
    states.by_low_half[byte & 15] |= last_bit();
    states.by_high_half[byte >> 4] |= last_bit();
  }
}

void LikePattern::add_any_character() {
  needs_search_ = true;
  States& states = add_state();
  for (std::size_t half = 0; half != 16; ++half) {
    states.by_low_half[half] |= last_bit();
    if (!continues_character(static_cast<char>(half << 4))) states.by_high_half[half] |= last_bit();
  }
  states.stay_within_character |= last_bit();
}

void LikePattern::add_any_text() {
  needs_search_ = needs_search_ || has_gap_;
  has_gap_ = true;
  states_.back().stay_on_any |= last_bit();
}

// ---- matching ----

std::optional<bool> LikePattern::matches(std::string_view text) {
  if (needs_search_) {
    if (text.size() > kLongestSearched || !amqp::is_utf8(text)) return std::nullopt;
    return search(text);
  }
  if (!has_gap_) return text == prefix_;
  return text.starts_with(prefix_) && text.substr(prefix_.size()).ends_with(suffix_);
}

// The shift-and algorithm follows all ways through the automaton at once.
bool LikePattern::search(std::string_view text) {
  for (States& states : states_) states.active = 0;
  states_.front().active = 1;
  for (const char each : text) {
    const auto byte = static_cast<std::uint8_t>(each);
    const std::uint64_t if_within = continues_character(each) ? UINT64_MAX : 0;
    std::uint64_t carry = 0;
    for (States& states : states_) {
      const std::uint64_t entered = states.by_low_half[byte & 15] & states.by_high_half[byte >> 4];
      const std::uint64_t kept = states.stay_on_any | (states.stay_within_character & if_within);
      const std::uint64_t before = states.active;
      states.active = ((before << 1 | carry) & entered) | (before & kept);
      carry = before >> 63;
    }
  }
  return (states_.back().active & last_bit()) != 0;
}

std::uint64_t LikePattern::cost(std::size_t size) const {
  if (!needs_search_) return std::min(size, prefix_.size() + suffix_.size()) / 8;
  return size > kLongestSearched ? 0 : (size + 1) * (2 + 2 * states_.size());
}

}  // namespace coney::filtering
