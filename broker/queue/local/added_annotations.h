#pragma once
// The annotations that consumers have added to the messages of a quorum queue, by position. A
// message itself never changes, in memory or on disk, and gets its annotations on its way out of
// the queue. So they need not be paged or copied with it. Pure.
//
// Nobody tells this class that a message has left, because every acknowledgement would pay for
// that. The class asks instead, a little with each change.

#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <utility>

#include "broker/model/message/message.h"
#include "persistence/log/log_sink.h"
#include "persistence/stored_ids.h"

namespace coney {

// The x-opt-delivery-time of an encoded map of annotations, in milliseconds since 1970.
std::optional<std::uint64_t> delivery_time_in(std::string_view annotations);

class AddedAnnotations {
 public:
  static constexpr std::size_t kMostBytes = std::size_t{16} << 20;  // For the whole queue.

  struct Entry {
    std::string map;
    LogEpoch epoch{};  // The log has the map in this epoch, or in a later one.
  };
  using Entries = std::map<QueuePosition, Entry>;
  using IsNeeded = std::function<bool(QueuePosition)>;

  explicit AddedAnnotations(IsNeeded is_needed) : is_needed_(std::move(is_needed)) {}

  // The memory of all annotations, with those that wait to be swept.
  std::size_t bytes() const { return bytes_; }
  // Returns all that the message has with `newer`; see merged_annotations().
  std::string merged(QueuePosition position, std::string_view newer) const;
  bool has_room_for(QueuePosition position, std::string_view map);
  // Replaces the message's annotations, without regard to the limit.
  void put(QueuePosition position, std::string map, LogEpoch epoch = {});

  bool has_any_in(PositionRange positions) const;
  // Returns the message itself if it has no annotations.
  MessageRef applied_to(QueuePosition position, MessageRef message) const;
  // Sweeps all entries, and returns the remaining ones. Only their epochs may be changed.
  Entries& live();
  // Looks at so many entries, and forgets those whose messages have left.
  void sweep(std::size_t count);
  void forget_if(const std::function<bool(QueuePosition)>& is_gone);

 private:
  static std::size_t memory_of(std::string_view map) { return map.size() + 96; }
  Entries::iterator erase(Entries::iterator at);

  const IsNeeded is_needed_;
  Entries entries_;
  std::size_t bytes_ = 0;
  QueuePosition next_swept_ = 0;
};

}  // namespace coney
