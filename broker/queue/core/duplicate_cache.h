#pragma once
// Detects duplicates by remembering the most recent values of a header. The cache is in memory, and
// each value takes about 100 bytes regardless of its length. Pure.

#include <deque>
#include <map>

#include "broker/model/arguments/deduplication.h"
#include "broker/queue/core/duplicate_filter.h"

namespace coney {

class DuplicateCache final : public DuplicateFilter {
 public:
  explicit DuplicateCache(Deduplication rules) : rules_(std::move(rules)) {}

  bool is_duplicate(const Message& message, QueuePosition position, std::uint64_t now) override;

 private:
  struct Seen {
    std::uint64_t until = 0;
    std::uint32_t listed = 0;  // Occurrences in order_. An expired value is listed again.
  };
  using Values = std::map<Digest, Seen>;

  const Deduplication rules_;
  Values values_;
  std::deque<Values::iterator> order_;  // the oldest first
};

}  // namespace coney
