#pragma once
// The streams that have publishers or subscriptions on one connection. Those note here what they
// rely on and what has gone wrong, and the StreamWatch acts on it. Pure.

#include <chrono>
#include <cstddef>
#include <map>
#include <optional>
#include <string>

#include "broker/topology/catalog.h"

namespace coney::stream_protocol {

struct StreamUse {
  std::string name;
  QueueId queue;
  StoredQueueId stored_id{};
  std::size_t publishers = 0, subscriptions = 0;
  NodeNumber leader{};       // As the publishers have found it; this node is 0.
  bool has_replica = false;  // On this node, as the subscriptions have found it.
  bool is_being_located = false;
  // The client is told that the stream is not available when its confirms have been sent, or at
  // this time. Until then, nothing more is published to the stream or delivered from it.
  std::optional<std::chrono::steady_clock::time_point> ends_at{};

  bool is_idle() const { return publishers == 0 && subscriptions == 0; }
};

class StreamUses {
 public:
  using Time = std::chrono::steady_clock::time_point;
  using ByName = std::map<std::string, StreamUse, std::less<>>;

  // The result stays at its address for as long as it is not idle.
  StreamUse& of(const CatalogQueue& stream) {
    StreamUse& use = uses_[stream.record->name];
    has_additions_ = true;
    if (use.is_idle()) use = {stream.record->name, stream.id, stream.stored_id};
    return use;
  }
  // Returns null if the stream is not in use.
  StreamUse* find(std::string_view name) {
    const auto use = uses_.find(name);
    return use == uses_.end() || use->second.is_idle() ? nullptr : &use->second;
  }
  ByName& all() { return uses_; }
  // Returns whether of() has been called since the last time. The catalog may have changed between
  // the checks of that request and its end.
  bool take_additions() { return std::exchange(has_additions_, false); }

  void end_now(StreamUse& use) { end_by(use, Time::min()); }
  void end_after_confirms(StreamUse& use, Time now) { end_by(use, now + std::chrono::seconds(5)); }
  // Returns whether one of these two has been called since forget_endings().
  bool has_endings() const { return has_endings_; }
  void forget_endings() { has_endings_ = false; }

 private:
  void end_by(StreamUse& use, Time time) {
    use.ends_at = std::min(use.ends_at.value_or(time), time);
    has_endings_ = true;
  }

  ByName uses_;
  bool has_additions_ = false, has_endings_ = false;
};

}  // namespace coney::stream_protocol
