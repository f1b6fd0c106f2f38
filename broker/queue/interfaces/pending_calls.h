#pragma once
// The requests that a shard has sent to a queue on another node, and that have no answer yet. A
// request ends with its answer, at its deadline, or with the loss of its link. Used on the shard's
// thread.

#include <algorithm>
#include <cstdint>
#include <map>
#include <optional>
#include <utility>
#include <variant>
#include <vector>

#include "broker/queue/interfaces/browsing.h"
#include "broker/queue/interfaces/queue_host.h"

namespace coney {

// The party that waits for the answer to a call, a browse, or a batch of publishes.
using Requester = std::variant<QueueCaller, BrowseThen, QueueHost::ThenPublished>;

// `Detail` is the data that the owner has to remember about a call.
template <typename Detail>
class PendingCalls {
 public:
  static constexpr std::uint64_t kNoDeadline = UINT64_MAX;

  struct Call {
    QueueId queue;
    Requester requester;
    std::uint64_t deadline = kNoDeadline;  // Milliseconds of QueueHost::uptime().
    Detail detail{};
    bool has_timed_out = false;  // The requester has been told; a late answer has to be undone.
  };

  explicit PendingCalls(QueueHost& host) : host_(host) {}

  void add(std::uint64_t number, Call call) {
    next_deadline_ = std::min(next_deadline_, call.deadline);
    calls_.emplace(number, std::move(call));
  }
  // Removes a call whose answer has arrived. Returns nullopt if the call is not known.
  std::optional<Call> take(std::uint64_t number) {
    auto found = calls_.extract(number);
    return found ? std::optional(std::move(found.mapped())) : std::nullopt;
  }

  // No call has an earlier deadline.
  std::uint64_t next_deadline() const { return next_deadline_; }
  // Answers the overdue calls with kNoLeader. Before each answer, `give_up(number, call)` undoes
  // the call's effects, and returns whether the call must be remembered for a late answer.
  template <typename GiveUp>
  void time_out(const GiveUp& give_up) {
    if (host_.uptime() < next_deadline_) return;
    for (const std::uint64_t number : take_overdue()) {
      std::optional<Call> call = take(number);
      if (!call) continue;
      if (give_up(number, *call)) {
        add(number, {call->queue, {}, kNoDeadline, call->detail, true});
      }
      fail(*call, QueueStatus::kNoLeader, {.failed = true});
    }
  }
  // To be called when no late answer can arrive any more.
  void forget_timed_out() {
    std::erase_if(calls_, [](const auto& each) { return each.second.has_timed_out; });
  }
  // Answers all calls with kGone, and all browses with `slice`.
  void fail_all(const BrowseSlice& slice) {
    for (auto& [number, call] : std::exchange(calls_, {})) fail(call, QueueStatus::kGone, slice);
  }

 private:
  std::vector<std::uint64_t> take_overdue() {
    const std::uint64_t now = host_.uptime();
    std::vector<std::uint64_t> overdue;
    next_deadline_ = kNoDeadline;
    for (const auto& [number, call] : calls_) {
      if (call.deadline <= now) {
        overdue.push_back(number);
      } else {
        next_deadline_ = std::min(next_deadline_, call.deadline);
      }
    }
    return overdue;
  }

  void fail(Call& call, QueueStatus status, const BrowseSlice& slice) {
    if (auto* caller = std::get_if<QueueCaller>(&call.requester)) {
      host_.answer(std::move(*caller), call.queue, {.status = status});
    } else if (const auto* browse = std::get_if<BrowseThen>(&call.requester)) {
      (*browse)(slice);
    } else {
      std::get<QueueHost::ThenPublished>(call.requester)({});
    }
  }

  QueueHost& host_;
  std::map<std::uint64_t, Call> calls_;
  std::uint64_t next_deadline_ = kNoDeadline;
};

}  // namespace coney
