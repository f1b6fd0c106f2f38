#pragma once
// Checks an encoded table in one pass, and writes it in the form in which RabbitMQ forwards message
// headers: keys strictly ascending, no 'L', bools 0 or 1. Use one object for the tables of one
// publisher, because it first tries the order that sorted the previous table. Pure.

#include <algorithm>
#include <cstdint>
#include <optional>
#include <string_view>
#include <vector>

#include "amqp/error.h"

namespace amqp {

// The order of keys. They are short and mostly differ early, so a call of memcmp would take longer
// than this loop.
inline bool precedes(std::string_view one, std::string_view other) {
  for (std::size_t at = 0; at != std::min(one.size(), other.size()); ++at) {
    if (one[at] != other[at]) return std::char_traits<char>::lt(one[at], other[at]);
  }
  return one.size() < other.size();
}

class CanonicalTable {
 public:
  // `bytes` is the table without its leading length. The other methods require that this one has
  // succeeded, and that the bytes are still there.
  std::optional<DecodeError> read(std::string_view bytes);

  // The table already had the canonical form.
  bool is_unchanged() const { return is_unchanged_; }
  bool contains(std::string_view key) const {
    for (const Entry& entry : entries_) {
      if (entry.key() == key) return true;
    }
    return false;
  }
  // The canonical form is shorter than the original only if a key was repeated.
  std::size_t size() const { return size_; }
  // Writes size() bytes, which must not overlap the original.
  void write(char* to) const;

 private:
  struct Entry {
    const char* begin = nullptr;
    std::uint32_t size = 0;
    bool is_canonical = true;

    std::string_view key() const { return {begin + 1, static_cast<unsigned char>(*begin)}; }
  };

  bool is_sorted_by_order() const;
  void sort();

  std::vector<Entry> entries_;
  std::vector<std::uint32_t> order_;  // Indices of entries_, by ascending keys.
  std::size_t size_ = 0;
  bool is_unchanged_ = true;
};

}  // namespace amqp
