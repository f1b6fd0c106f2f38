#pragma once
// Publishes that another node has yet to answer, each as often as its queues have got it.

#include <compare>
#include <cstdint>
#include <deque>
#include <map>
#include <vector>

#include "broker/ids.h"

namespace coney {

class OpenPublishes {
 public:
  // REQUIRES: those of a channel come in their order, or are the last ones again.
  void add(const PublishId& first, std::uint32_t count = 1);
  // Of `count` consecutive ones.
  void answered(const PublishId& first, std::uint32_t count);
  // All of them, each as often as an answer is missing.
  std::vector<PublishId> take();

 private:
  struct Place {
    ConnectionId connection;
    ChannelNumber channel = 0;
    friend auto operator<=>(const Place&, const Place&) = default;
  };
  struct Publish {
    PublishSequence sequence = 0;
    std::uint32_t answers = 0;  // to come
  };

  std::map<Place, std::deque<Publish>> channels_;
};

}  // namespace coney
