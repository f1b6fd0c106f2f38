#include "broker/queue/local/pending_letters.h"

#include <algorithm>
#include <cassert>
#include <utility>

namespace coney {

QueuePosition PendingLetters::add(MessageRef message, const MessageFacts& facts, bool tracked) {
  return lane_.append(std::move(message), tracked, facts);
}

void PendingLetters::expect(const Message& letter) {
  ++uncommitted_;
  uncommitted_memory_ += memory_of(letter);
  uncommitted_bytes_ += letter.body().size();
}

void PendingLetters::add_committed(MessageRef message, const MessageFacts& facts) {
  if (uncommitted_ != 0) {
    --uncommitted_;
    uncommitted_memory_ -= std::min(uncommitted_memory_, memory_of(*message));
    if (uncommitted_ == 0) uncommitted_memory_ = 0;
    uncommitted_bytes_ -= message->body().size();
  }
  add(std::move(message), facts, true);
}

void PendingLetters::start_over() {
  out_.clear();
  waiting_.clear();
  out_memory_ = uncommitted_memory_ = 0;
  out_bytes_ = uncommitted_ = uncommitted_bytes_ = 0;
  lane_.start_over();
}

bool PendingLetters::has_next(std::uint64_t now) {
  if (!waiting_.empty() && waiting_.begin()->until <= now) return true;
  return out_.size() < most_out_ && out_memory_ + lane_.leaving_bytes() < most_out_memory_ &&
         lane_.has_next();
}

PendingLetters::Letter PendingLetters::next(std::uint64_t now) {
  assert(has_next(now));
  if (!waiting_.empty() && waiting_.begin()->until <= now) {
    const QueuePosition place = waiting_.extract(waiting_.begin()).value().place;
    const MessageLane::Entry& entry = *lane_.find(place);
    return {place, entry.message, entry.facts()};
  }
  Letter letter;
  MessageLane::Entry& entry = lane_.take(letter.place);
  entry.set_state(MessageLane::State::kUnacked);
  letter.message = entry.message;
  letter.facts = entry.facts();
  out_.try_emplace(letter.place);
  out_bytes_ += letter.message->body().size();
  return letter;
}

std::vector<QueueId> PendingLetters::route(QueuePosition place, std::vector<QueueId> queues,
                                           std::uint64_t now, bool misses_queue) {
  Out& out = out_.at(place);
  out.refused = queues.empty() || misses_queue;
  std::erase_if(queues, [&out](QueueId queue) {
    return std::find(out.reached.begin(), out.reached.end(), queue) != out.reached.end();
  });
  out.awaited = queues;
  out_memory_ -= out.memory;
  out.memory = memory_of(*lane_.find(place)->message) * std::max<std::size_t>(queues.size(), 1);
  out_memory_ += out.memory;
  if (queues.empty()) all_answered(place, out, now);
  return queues;
}

void PendingLetters::answered(QueuePosition place, QueueId by, bool accepted, std::uint64_t now) {
  const auto at = out_.find(place);
  // An answer to an earlier term's attempt must not count for another queue.
  if (at == out_.end() || std::erase(at->second.awaited, by) == 0) return;
  Out& out = at->second;
  if (accepted) {
    out.reached.push_back(by);
  } else {
    out.refused = true;
  }
  if (out.awaited.empty()) all_answered(place, out, now);
}

void PendingLetters::all_answered(QueuePosition place, Out& out, std::uint64_t now) {
  if (!out.refused) return give_up(place);
  waiting_.insert({now + out.retry_after, place});
  out.retry_after = std::min(2 * out.retry_after, kLongestRetry);
}

// Only one that is not waiting.
void PendingLetters::give_up(QueuePosition place) {
  out_memory_ -= out_.at(place).memory;
  out_.erase(place);
  MessageLane::Entry& entry = *lane_.find(place);
  out_bytes_ -= entry.message->body().size();
  lane_.erase(place, entry);
}

void PendingLetters::stop_waiting() {
  for (const Waiting& each : std::exchange(waiting_, {})) {
    waiting_.insert({0, each.place});
    out_.at(each.place).retry_after = kFirstRetry;
  }
}

std::optional<std::uint64_t> PendingLetters::next_retry() const {
  return waiting_.empty() ? std::nullopt : std::optional(waiting_.begin()->until);
}

}  // namespace coney
