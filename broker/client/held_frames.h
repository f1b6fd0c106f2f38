#pragma once
// The frames that have arrived for suspended channels (see awaited_answers.h), in their
// order. Used on the connection's shard.

#include <cstddef>
#include <cstdint>
#include <functional>
#include <list>
#include <map>
#include <optional>
#include <string>

#include "amqp/frame.h"
#include "broker/base/ids.h"
#include "broker/client/awaited_answers.h"

namespace coney {

class HeldFrames {
 public:
  static constexpr std::size_t kMostBytes = 1 << 20;

  struct Frame {
    std::uint8_t type = 0;
    std::string payload;
  };

  bool empty() const { return frames_.empty(); }

  // Copies a frame that has to wait for a suspended channel. Returns false, and has the whole
  // connection wait instead, if there is no room or the frame is for the connection (channel 0).
  bool hold(const amqp::Frame& frame, AwaitedAnswers& awaited);
  // Gives `take` the frames of the channels that are no longer suspended, while `may_parse`. So
  // no later frame overtakes them. `take` returns false if it has stopped parsing and wants the
  // frame again, and it may drop all held frames. Channels that still wait cost no time.
  void resume(AwaitedAnswers& awaited, const std::function<bool()>& may_parse,
              const std::function<bool(const amqp::Frame&)>& take);

  // Copies the frame. Returns false if there is no room for it.
  bool push_back(const amqp::Frame& frame);
  std::optional<Frame> pop_front(ChannelNumber channel);

 private:
  // Undoes pop_front().
  void push_front(ChannelNumber channel, Frame frame);

  std::map<ChannelNumber, std::list<Frame>> frames_;  // No list is empty.
  std::size_t bytes_ = 0;
};

}  // namespace coney
