#pragma once
// One request's part of a search through the queues of a vhost. It reads the queues in the order of
// their names, and each from its newest message to its oldest, so that a growing queue cannot keep
// it busy. Nothing outlives the request. Used by the management's thread.

#include <deque>
#include <set>

#include "mgmt-ui/features/messages/search/search_cursor.h"
#include "mgmt-ui/features/messages/search/search_pace.h"
#include "mgmt-ui/http/routing/call.h"

namespace coney::management {

struct SearchOrder {
  MessageFilter filter;
  BrowseCall states;  // Only `ready` and `unacked` count.
  std::optional<Pattern> queues{};
  SearchCursor from{};
};

// A reason for which a matching message of a queue may have been missed.
struct SearchGap {
  std::string queue;
  std::string_view reason;  // "unavailable", "unreadable" or "partly_unpacked"
  auto operator<=>(const SearchGap&) const = default;
};

struct SearchOutcome {
  std::optional<SearchCursor> next{};
  std::uint64_t scanned = 0;
  std::uint64_t refused = 0;  // The caller may not read so many of the queues that were passed.
  std::set<SearchGap> gaps{};
};

// The queues of the call's vhost whose names are not less than `name`.
std::span<const QueueEntry> queues_from(const Call& call, std::string_view name);

class SearchPage : public std::enable_shared_from_this<SearchPage> {
 public:
  // Is called for each match, and returns false when the page is full.
  using Visit = std::function<bool(const std::string& queue, QueueId, const BrowsedMessage&)>;
  using Done = std::function<void(const SearchOutcome&)>;

  // Checks the permissions, so the handler itself has to call this; see Call::may(). The call has
  // to live until `done` is called.
  SearchPage(const Call& call, SearchOrder order);
  void start(Visit visit, Done done);

 private:
  struct Target {
    SearchCursor at;
    bool may_read = false;
  };

  const CatalogQueue* current_queue() const;
  void step();
  void read(QueueId queue);
  void take(const BrowseOutcome& slice);

  const Call& call_;
  const SearchOrder order_;
  std::deque<Target> targets_;
  SearchOutcome outcome_;
  Visit visit_;
  Done done_;
  SearchPace::Clock::time_point deadline_;
  bool is_over_ = false;
};

}  // namespace coney::management
