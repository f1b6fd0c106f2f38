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
  assert(frame.channel == 0 || awaited.is_suspended(frame.channel));  // Or resume() would miss it.
  if (frame.channel != 0 && push_back(frame)) return true;
  awaited.block_until_tick();
  return false;
}

void HeldFrames::resume(AwaitedAnswers& awaited, const std::function<bool()>& may_parse,
                        const std::function<bool(const amqp::Frame&)>& take) {
  while (may_parse()) {
    const std::optional<ChannelNumber> channel = awaited.first_released();
    if (!channel) return;
    std::optional<Frame> frame;
    if (!awaited.is_suspended(*channel)) frame = pop_front(*channel);
    if (!frame) {
      awaited.forget_released(*channel);
    } else if (!take({frame->type, *channel, frame->payload})) {
      assert(!may_parse());
      push_front(*channel, std::move(*frame));
    }
  }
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
