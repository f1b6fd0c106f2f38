#pragma once
// The numbers that a stream keeps under names: the offsets that consumers have stored, the
// highest publishing ids of publishers, and the last turn that was given in each group of readers.
// They take no offsets and outlive retention. Pure.

#include <array>
#include <cstdint>
#include <list>
#include <optional>
#include <string>
#include <string_view>
#include <unordered_map>
#include <vector>

#include "persistence/groups/queue_operations.h"

namespace coney {

struct TrackedValue {
  std::string name;
  std::uint64_t value = 0;

  friend bool operator==(const TrackedValue&, const TrackedValue&) = default;
};

class StreamTracking {
 public:
  static constexpr std::size_t kLongestName = 256;  // Bytes.
  // Of each kind. A further name displaces the name that has been unchanged for the longest time.
  static constexpr std::size_t kMostNames = 10'000;

  StreamTracking() = default;
  StreamTracking(const StreamTracking&) = delete;
  StreamTracking& operator=(const StreamTracking&) = delete;
  StreamTracking(StreamTracking&&) = default;
  StreamTracking& operator=(StreamTracking&&) = default;

  // Only an offset can fall. Returns false, and changes nothing, if the name lacks the id that
  // the operation is to follow.
  bool apply(const TrackOperation& track);
  std::optional<std::uint64_t> find(Tracked kind, std::string_view name) const;
  // The name that has been unchanged for the longest time comes first.
  std::vector<TrackedValue> all(Tracked kind) const;
  bool empty() const;
  bool is_full(Tracked kind) const { return table_of(kind).places.size() == kMostNames; }
  // Adds the operations that make an empty table equal to this one.
  void write(OperationWriter& to) const;

 private:
  struct Table {
    std::list<TrackedValue> values;
    // The keys are views into `values`.
    std::unordered_map<std::string_view, std::list<TrackedValue>::iterator> places;
  };

  Table& table_of(Tracked kind) { return tables_[static_cast<std::size_t>(kind)]; }
  const Table& table_of(Tracked kind) const { return tables_[static_cast<std::size_t>(kind)]; }

  std::array<Table, 3> tables_;
};

}  // namespace coney
