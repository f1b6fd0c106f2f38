#pragma once
// A pattern of SQL's LIKE, in which % stands for any characters and _ for one character. Matching
// never backtracks. Pure; one object is used by one thread.

#include <array>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

namespace coney::filtering {

// The bytes of the first character. REQUIRES: the text is UTF-8.
std::string_view first_character(std::string_view text);
std::size_t count_characters(std::string_view text);

class LikePattern {
 public:
  // The longest text, in bytes, that a pattern with _ or with several % is applied to.
  static constexpr std::size_t kLongestSearched = 4096;

  // The character after `escape` stands for itself. Returns nullopt if there is none.
  // REQUIRES: the pattern is UTF-8, and `escape` is one character or empty.
  static std::optional<LikePattern> parse(std::string_view pattern, std::string_view escape);
  // Matches whatever lies between these bytes.
  static LikePattern between(std::string_view prefix, std::string_view suffix);

  // As in RabbitMQ, a pattern with _ or several % gives nullopt for a text that is too long or not
  // UTF-8.
  std::optional<bool> matches(std::string_view text);
  // About the nanoseconds that matches() takes for a text of this size.
  std::uint64_t cost(std::size_t size) const;

 private:
  // 64 states of an automaton that reads bytes. A state is entered from the one before it by the
  // bytes that have its bit under both of their halves.
  struct States {
    std::array<std::uint64_t, 16> by_low_half{}, by_high_half{};
    std::uint64_t stay_on_any = 0;            // They are followed by %.
    std::uint64_t stay_within_character = 0;  // They are entered by the first byte of a _.
    std::uint64_t active = 0;
  };

  void add_literal(std::string_view bytes);
  void add_any_character();
  void add_any_text();
  States& add_state();
  std::uint64_t last_bit() const { return std::uint64_t{1} << (last_state_ % 64); }
  bool search(std::string_view text);

  // These decide unless the text has to be searched.
  std::string prefix_, suffix_;
  bool has_gap_ = false;
  bool needs_search_ = false;
  std::vector<States> states_;
  std::size_t last_state_ = 0;  // The first state is the start.
};

}  // namespace coney::filtering
