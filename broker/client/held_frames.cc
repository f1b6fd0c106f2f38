#include "broker/client/held_frames.h"

#include <cassert>
#include <utility>

namespace coney {
namespace {

// An empty frame takes memory too.
std::size_t memory_for(std::string_view payload) {
  return payload.size() + 64;
}

}  // namespace

bool HeldFrames::hold(const amqp::Frame& frame, AwaitedAnswers& awaited) {
  if (frame.channel != 0 && push_back(frame)) return true;
  awaited.block_until_tick();
  return false;
}

void HeldFrames::resume(const AwaitedAnswers& awaited, const std::function<bool()>& may_parse,
                        const std::function<bool(const amqp::Frame&)>& take) {
  for (const ChannelNumber channel : channels()) {
    while (may_parse() && !awaited.is_suspended(channel)) {
      std::optional<Frame> frame = pop_front(channel);
      if (!frame) break;
      if (take({frame->type, channel, frame->payload})) continue;
      assert(!may_parse());
      push_front(channel, std::move(*frame));
    }
  }
}

std::vector<ChannelNumber> HeldFrames::channels() const {
  std::vector<ChannelNumber> numbers;
  numbers.reserve(frames_.size());
  for (const auto& [channel, frames] : frames_) numbers.push_back(channel);
  return numbers;
}

bool HeldFrames::push_back(const amqp::Frame& frame) {
  if (bytes_ + memory_for(frame.payload) > kMostBytes) return false;
  bytes_ += memory_for(frame.payload);
  frames_[frame.channel].push_back({frame.type, std::string(frame.payload)});
  return true;
}

std::optional<HeldFrames::Frame> HeldFrames::pop_front(ChannelNumber channel) {
  const auto found = frames_.find(channel);
  if (found == frames_.end()) return std::nullopt;
  Frame frame = std::move(found->second.front());
  found->second.pop_front();
  if (found->second.empty()) frames_.erase(found);
  bytes_ -= memory_for(frame.payload);
  assert(frames_.empty() == (bytes_ == 0));
  return frame;
}

void HeldFrames::push_front(ChannelNumber channel, Frame frame) {
  bytes_ += memory_for(frame.payload);
  frames_[channel].push_front(std::move(frame));
}

}  // namespace coney
