// LIKE against a naive model, on seeded random patterns and texts.

#include <gtest/gtest.h>

#include <array>
#include <random>
#include <string>
#include <vector>

#include "broker/model/filter/like_pattern.h"
#include "tests/support/seed.h"

namespace coney::filtering {
namespace {

// A character of a text, or an element of a pattern.
struct Piece {
  std::string_view bytes;
  bool is_wildcard = false;
};
using Pieces = std::vector<Piece>;

// `reached[n]` says that the pattern so far matches the first n characters.
bool is_like_naively(const Pieces& text, const Pieces& pattern) {
  std::vector<bool> reached(text.size() + 1);
  reached[0] = true;
  for (const Piece& piece : pattern) {
    std::vector<bool> next(text.size() + 1);
    for (std::size_t n = 0; n <= text.size(); ++n) {
      if (piece.is_wildcard && piece.bytes == "%") {
        next[n] = reached[n] || (n != 0 && next[n - 1]);
      } else if (n != 0) {
        next[n] = reached[n - 1] && (piece.is_wildcard || piece.bytes == text[n - 1].bytes);
      }
    }
    reached = next;
  }
  return reached.back();
}

class LikeModel : public testing::Test {
 protected:
  static constexpr std::string_view kEscape = "§";

  // Several of the characters share bytes, or halves of bytes.
  Piece character() {
    static constexpr std::array<std::string_view, 12> kAll{"a", "a", "a", "q", "b", "\n",
                                                           "%", "_", "§", "ç", "€", "𝄞"};
    return {kAll[random_() % kAll.size()]};
  }
  Pieces random_pattern() {
    Pieces pattern(random_() % (random_() % 8 == 0 ? 100 : 6));
    for (Piece& piece : pattern)
      piece = random_() % 3 != 0 ? character() : Piece{random_() % 2 == 0 ? "%" : "_", true};
    return pattern;
  }
  // The text matches, unless it is changed in one place.
  Pieces text_near(const Pieces& pattern) {
    Pieces text;
    for (const Piece& piece : pattern) {
      const std::size_t count = piece.is_wildcard && piece.bytes == "%" ? random_() % 3 : 1;
      for (std::size_t n = 0; n != count; ++n)
        text.push_back(piece.is_wildcard ? character() : piece);
    }
    const auto place = text.begin() + static_cast<std::ptrdiff_t>(random_() % (text.size() + 1));
    const auto change = random_() % 4;
    if (change == 0) text.insert(place, character());
    if (change == 1 && place != text.end()) text.erase(place);
    if (change == 2 && place != text.end()) *place = character();
    return text;
  }
  static std::string spelt(const Pieces& pieces, bool escapes) {
    std::string all;
    for (const Piece& piece : pieces) {
      const bool is_special = piece.bytes == "%" || piece.bytes == "_" || piece.bytes == kEscape;
      all.append(escapes && is_special && !piece.is_wildcard ? kEscape : "").append(piece.bytes);
    }
    return all;
  }

  std::mt19937_64 random_{test::seed_of_this_run()};
};

TEST_F(LikeModel, AgreesOnRandomPatterns) {
  std::array<int, 2> outcomes{};
  for (int round = 0; round != 400; ++round) {
    const Pieces pattern = random_pattern();
    std::optional<LikePattern> like = LikePattern::parse(spelt(pattern, true), kEscape);
    if (!like) FAIL() << spelt(pattern, true);
    for (int each = 0; each != 3; ++each) {
      const Pieces text = text_near(pattern);
      const bool expected = is_like_naively(text, pattern);
      ++outcomes[expected ? 1 : 0];
      ASSERT_EQ(like->matches(spelt(text, false)), expected)
          << spelt(text, false) << " LIKE " << spelt(pattern, true);
    }
  }
  EXPECT_GT(std::min(outcomes[0], outcomes[1]), 200);
}

}  // namespace
}  // namespace coney::filtering
