#include "broker/cluster/lane_receiver.h"

#include <cassert>

#include "persistence/encoding.h"

namespace coney {

void LaneReceiver::deliver_until(Time until) {
  const std::lock_guard lock(mutex_);
  until_ = until;
  deliver_all();
}

void LaneReceiver::receive(std::size_t connection, Payload numbered, Time now) {
  if (numbered->size() <= sizeof(Number)) return fail("a message has no number");
  const std::lock_guard lock(mutex_);
  if (failure_.empty() && now > until_.value_or(now)) failure_ = "this node has stood still";
  if (!failure_.empty()) return;
  connections_[connection].bytes += numbered->size();
  connections_[connection].waiting.push_back(std::move(numbered));
  if (deliver_from(connection)) deliver_all();
}

bool LaneReceiver::deliver_from(std::size_t connection) {
  auto& [waiting, bytes] = connections_[connection];
  const std::size_t before = bytes;
  if (!until_ || !failure_.empty()) return false;
  for (; !waiting.empty() && encoding::load<Number>(waiting.front()->data()) == next_; ++next_) {
    bytes -= waiting.front()->size();
    deliver_({waiting.front().owner(), waiting.front()->substr(sizeof(Number))});
    waiting.pop_front();
  }
  if (before > kMostAhead && bytes <= kMostAhead) resume_(connection);
  return bytes != before;
}

void LaneReceiver::deliver_all() {
  for (bool has_delivered = true; has_delivered;) {
    has_delivered = false;
    for (std::size_t n = 0; n != connections_.size(); ++n) has_delivered |= deliver_from(n);
  }
}

bool LaneReceiver::is_full(std::size_t connection) const {
  const std::lock_guard lock(mutex_);
  return connections_[connection].bytes > kMostAhead;
}

void LaneReceiver::fail(const std::string& reason) {
  assert(!reason.empty());
  const std::lock_guard lock(mutex_);
  if (failure_.empty()) failure_ = reason;
}

std::string LaneReceiver::failure() const {
  const std::lock_guard lock(mutex_);
  return failure_;
}

}  // namespace coney
