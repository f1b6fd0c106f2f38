// The parked messages of a lane that are only on disk: their positions, and their sums for each
// chunk. A shelf is named by the last position of its chunk. Pure.
#pragma once

#include <map>
#include <optional>

#include "broker/queue/dispatch/position_bits.h"

namespace coney {

class Shelves {
 public:
  const PositionBits& positions() const { return positions_; }
  std::uint64_t body_bytes() const { return body_bytes_; }
  std::uint64_t tracked() const { return tracked_; }
  // Some message of this shelf, or of any, has left without telling its size.
  bool is_estimated(QueuePosition shelf) const { return estimated_.contains(shelf); }
  bool has_estimates() const { return !estimated_.empty(); }

  void add(QueuePosition shelf, QueuePosition position, std::uint64_t body_bytes, bool is_tracked);
  // The last message of a shelf takes all that is left of its sums. REQUIRES: the message is here.
  void remove(QueuePosition position, std::optional<std::uint64_t> body_bytes, bool is_tracked);
  void merge(const Shelves& other);

 private:
  struct Sums {
    std::uint64_t count = 0, body_bytes = 0, tracked = 0;
  };

  void add(QueuePosition shelf, const Sums& more);

  PositionBits positions_, estimated_;
  std::map<QueuePosition, Sums> shelves_;
  std::uint64_t body_bytes_ = 0, tracked_ = 0;
};

}  // namespace coney
