#pragma once
// How many bytes of replication a shard may have on a link. The other node echoes marks in the
// stream, and the window shrinks when the echoes are late. So other traffic waits only briefly
// behind replication, whatever the bandwidth is. Pure; times are in milliseconds.

#include <cstdint>

#include "broker/base/fifo.h"

namespace coney {

class LinkWindow {
 public:
  // So many shards each have a window on the link. Call it before the first add().
  void share_among(std::uint64_t shards);
  std::uint64_t size() const { return size_; }
  bool is_open() const { return sent_ - echoed_ < size_; }
  // Much is under way, and has been for seconds.
  bool is_jammed(std::uint64_t now) const;
  void add(std::uint64_t bytes) { sent_ += bytes; }
  // Counts all traffic, including the bytes of add().
  void note_batch(std::uint64_t bytes) { all_ += bytes; }
  bool needs_mark() const { return sent_ - marked_ >= size_ / 4; }
  // Returns the mark to send.
  std::uint64_t mark(std::uint64_t now);
  void echo(std::uint64_t mark, std::uint64_t now);

 private:
  struct Mark {
    std::uint64_t bytes = 0, all = 0, time = 0;
    bool was_busy = false;  // A window that is hardly used does not grow.
  };

  std::uint64_t size_ = std::uint64_t{128} << 10, smallest_ = std::uint64_t{16} << 10;
  std::uint64_t all_ = 0, sent_ = 0, marked_ = 0, echoed_ = 0;  // Bytes since the link began.
  std::uint64_t fastest_ = UINT64_MAX;                          // The shortest round trip.
  Fifo<Mark> marks_;
};

}  // namespace coney
