#pragma once
// Reads queues one after the other, each from its newest message on, and groups their failed
// messages for one answer. Its work is bounded in messages, bytes, groups and time. Used by the
// management's thread.

#include <boost/json.hpp>

#include "mgmt-ui/features/messages/browse/browser.h"
#include "mgmt-ui/features/messages/inbox/holder.h"
#include "mgmt-ui/features/messages/inbox/seen_messages.h"

namespace coney::management::inbox {

// The fields that a group and a single message have in common.
boost::json::object failure_row(const Failure& failure, const SeenMessages& seen);
boost::json::value cursor_or_null(const std::optional<MessagePlace>& place);

class Survey : public std::enable_shared_from_this<Survey> {
 public:
  struct Stop {
    Holder holder;
    QueueId id;  // It is invalid if the queue cannot answer.
  };
  struct Order {
    std::vector<Stop> stops;  // The caller may read them.
    bool has_more = false;    // Further queues follow.
    std::string queue;       // Unless it is empty, only what failed in it or waits in it is wanted.
    std::uint64_t scan = 0;  // Messages of each queue.
    std::optional<MessagePlace> before;
  };

  Survey(Services& services, Order order, Respond respond)
      : services_(services), order_(std::move(order)), respond_(std::move(respond)) {}
  void read_next_queue();

 private:
  using Clock = std::chrono::steady_clock;
  struct Group {
    Failure newest;
    SeenMessages seen;
  };
  struct Reading {
    std::map<std::uint64_t, Group> groups;
    std::uint64_t messages = 0, bytes = 0;
    bool has_failures = false, is_sampled = false;
  };

  Holder& holder() { return order_.stops[done_].holder; }
  bool visit(const BrowsedMessage& browsed);
  void end_queue(const BrowseOutcome& outcome);
  std::string_view why_partial(const BrowseOutcome& outcome) const;
  void answer();

  Services& services_;
  Order order_;
  const Respond respond_;
  const Clock::time_point began_ = Clock::now();
  const MessageFilter everything_{};
  std::size_t done_ = 0;
  std::uint64_t scanned_ = 0;
  Reading reading_;
  boost::json::array groups_, partial_;
};

}  // namespace coney::management::inbox
