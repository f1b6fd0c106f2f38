#include "broker/cluster/spread_lane.h"

#include <algorithm>

#include "persistence/encoding.h"

namespace coney {

SpreadLane::SpreadLane(std::span<const std::unique_ptr<LinkThread>> threads,
                       std::function<void(Payload)> deliver)
    : threads_(threads),
      receiver_(std::make_shared<LaneReceiver>(threads.size(), std::move(deliver),
                                               [threads](std::size_t n) { threads[n]->review(); })),
      added_(threads.size()),
      has_moved_(threads.size()) {}

// The threads take turns while there is much work. A slow link stays with one connection, because
// a lost packet of any connection in use holds up all of them.
void SpreadLane::send(std::vector<Parcel> messages, bool may_write_here) {
  constexpr std::size_t kBytesOfTurn = std::size_t{128} << 10;
  constexpr std::size_t kCostOfWrite = std::size_t{4} << 10;  // In bytes.
  constexpr std::chrono::milliseconds kQuickTurn{50};
  constexpr std::size_t kNumber = sizeof(LaneReceiver::Number);
  const auto numbers = std::make_shared<char[]>(messages.size() * kNumber);
  std::size_t bytes = kCostOfWrite;
  for (std::size_t n = 0; n != messages.size(); ++n) {
    for (const Payload& piece : messages[n]) bytes += piece->size();
    messages[n].insert(messages[n].begin(),
                       Payload(numbers, {numbers.get() + n * kNumber, kNumber}));
  }
  std::unique_lock lock(mutex_);
  for (std::size_t n = 0; n != messages.size(); ++n)
    encoding::store(numbers.get() + n * kNumber, next_++);
  if (bytes_of_turn_ >= kBytesOfTurn) {
    const auto now = std::chrono::steady_clock::now();
    if (now < std::exchange(turn_began_, now) + kQuickTurn) turn_ = (turn_ + 1) % width();
    bytes_of_turn_ = 0;
  }
  bytes_of_turn_ += bytes;
  LinkThread& thread = *threads_[turn_];
  const bool is_first = thread.add(receiver_, std::move(messages));
  lock.unlock();
  if (is_first) thread.write(may_write_here);
}

bool SpreadLane::add(const std::shared_ptr<Link>& link) {
  const std::uint64_t index = link->peer().lane - kFirstSpreadLane;
  if (index >= width() || added_[index] || has_moved_[index]) return false;
  added_[index] = link;
  return true;
}

bool SpreadLane::complete() {
  for (std::size_t n = 0; n != width(); ++n) {
    if (added_[n] && added_[n]->may_move())
      has_moved_[n] = threads_[n]->adopt(receiver_, std::exchange(added_[n], nullptr));
  }
  return std::ranges::count(has_moved_, false) == 0;
}

void SpreadLane::close(const std::string& reason) {
  receiver_->fail("the link has ended: " + reason);
  for (std::size_t n = 0; n != width(); ++n) {
    if (const auto link = std::exchange(added_[n], nullptr)) link->close(reason);
    threads_[n]->review();
  }
}

}  // namespace coney
