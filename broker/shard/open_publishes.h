#pragma once
// The publishes that another node has yet to answer. A publish needs one answer from each of its
// target queues on that node.

#include <compare>
#include <cstdint>
#include <deque>
#include <map>
#include <vector>

#include "broker/base/ids.h"

namespace coney {

class OpenPublishes {
 public:
  // REQUIRES: a channel's publishes are added in order, or repeat its most recent publishes.
  void add(const PublishId& first, std::uint32_t count = 1);
  // Counts one answer for each of `count` consecutive publishes.
  void answered(const PublishId& first, std::uint32_t count);
  // Removes and returns all publishes, each once per missing answer.
  std::vector<PublishId> take();

 private:
  struct Place {
    ConnectionId connection;
    ChannelNumber channel = 0;
    friend auto operator<=>(const Place&, const Place&) = default;
  };
  struct Publish {
    PublishSequence sequence = 0;
    std::uint32_t answers = 0;  // The number of answers that are missing.
  };

  std::map<Place, std::deque<Publish>> channels_;
};

}  // namespace coney
