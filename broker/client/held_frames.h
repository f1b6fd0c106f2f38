#pragma once
// The frames that have arrived for suspended channels (see awaited_answers.h), in their
// order. Used on the connection's shard.

#include <cstddef>
#include <cstdint>
#include <list>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "amqp/frame.h"
#include "broker/ids.h"

namespace coney {

class HeldFrames {
 public:
  static constexpr std::size_t kMostBytes = 1 << 20;

  struct Frame {
    std::uint8_t type = 0;
    std::string payload;
  };

  bool empty() const { return frames_.empty(); }
  std::vector<ChannelNumber> channels() const;

  // Copies the frame. Returns false if there is no room for it.
  bool push_back(const amqp::Frame& frame);
  std::optional<Frame> pop_front(ChannelNumber channel);
  // Undoes pop_front().
  void push_front(ChannelNumber channel, Frame frame);

 private:
  std::map<ChannelNumber, std::list<Frame>> frames_;  // No list is empty.
  std::size_t bytes_ = 0;
};

}  // namespace coney
