#pragma once
// The one way to scan a queue, for browsing, searching, counting, moving and removing. It goes
// slice by slice, so that no thread is kept for long, and within a budget of messages and of bytes.
// Used by the management's thread.

#include <functional>
#include <memory>
#include <optional>

#include "mgmt-ui/features/messages/browse/message_filter.h"
#include "mgmt-ui/views/services/services.h"

namespace coney::management {

struct BrowseOrder {
  BrowseCall call;            // where it begins, which way, which messages
  std::uint64_t scan = 0;     // messages that may be looked at
  bool is_one_slice = false;  // The walk ends before it would ask the queue for more.
};

// The queue has no leader, or the link to its node was lost. No chunk was tried.
inline bool is_unanswered(const BrowseSlice& slice) {
  return slice.failed && slice.in_chunk == 0;
}

struct BrowseOutcome {
  bool gone = false;  // the queue is
  bool is_unanswered = false;
  std::optional<MessagePlace> next{};
  std::uint64_t scanned = 0;
  bool scan_limited = false;          // that ended it
  std::uint64_t unreadable = 0;       // passed over
  std::uint64_t partly_unpacked = 0;  // See MessageFilter::Effort.
  std::uint64_t fetched_bytes = 0;
  std::uint64_t filtered_bytes = 0;            // They count against Browser::kMostBytes.
  std::chrono::steady_clock::duration busy{};  // The last slice has kept this thread so long.
};

class Browser : public std::enable_shared_from_this<Browser> {
 public:
  // What may be read by all filters of one request, and before others have their turn.
  static constexpr std::uint64_t kMostBytes = std::uint64_t{512} << 20;
  static constexpr std::uint64_t kTurnBytes = std::uint64_t{4} << 20;

  // Called for each that matches; false: it was the last one wanted.
  using Visit = std::function<bool(const BrowsedMessage&)>;
  using Done = std::function<void(const BrowseOutcome&)>;

  // `services` and `filter` outlive the walk.
  Browser(Services& services, QueueId queue, BrowseOrder order, const MessageFilter& filter,
          Visit visit, Done done)
      : services_(services),
        queue_(queue),
        order_(std::move(order)),
        filter_(filter),
        visit_(std::move(visit)),
        done_(std::move(done)) {}

  void start() { step(); }
  // Within Visit, this includes the visited message.
  std::uint64_t scanned() const { return outcome_.scanned; }

 private:
  void step();
  void take(BrowseSlice slice);
  bool visit_all(std::vector<BrowsedMessage> messages, bool more_follows);
  void go_on_at(std::optional<MessagePlace> next);
  void finish(std::optional<MessagePlace> next, bool limited);
  MessagePlace behind(const BrowsedMessage& message) const;
  bool is_spent() const {
    return outcome_.scanned >= order_.scan || outcome_.filtered_bytes >= kMostBytes;
  }

  Services& services_;
  const QueueId queue_;
  BrowseOrder order_;
  const MessageFilter& filter_;
  const Visit visit_;
  const Done done_;
  BrowseOutcome outcome_;
  std::chrono::steady_clock::time_point slice_came_at_;
  bool tried_twice_ = false;
};

}  // namespace coney::management
