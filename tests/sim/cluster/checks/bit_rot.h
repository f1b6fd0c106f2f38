#pragma once
// Flips bits in the segment files of one node, in chunks that other replicas can supply. The
// bits flip back when the object ends, because a later check may destroy the other disks.

#include <cstdint>
#include <memory>
#include <vector>

#include "tests/sim/cluster/world.h"

namespace coney::sim::cluster {

class BitRot {
 public:
  // Leaves the files alone in half of the runs. REQUIRES: all is calm.
  BitRot(World& world, Dice dice);
  BitRot(const BitRot&) = delete;
  BitRot& operator=(const BitRot&) = delete;
  ~BitRot() { flip(); }

 private:
  struct Place {
    std::shared_ptr<os::Inode> file;
    std::uint64_t offset = 0;
  };

  void flip();

  std::vector<Place> places_;
};

}  // namespace coney::sim::cluster
