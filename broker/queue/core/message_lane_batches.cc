// Operations on a batch of consecutive messages of a lane.

#include "broker/model/message/cache_hints.h"
#include "broker/queue/core/message_lane.h"

namespace coney {
namespace {

// Changing a reference count is a locked instruction, so the cache misses would not overlap.
void preload_heads(auto& messages, QueuePosition first, QueuePosition end) {
  constexpr std::uint64_t kMost = 64;
  const MessageLane::Entry* const front = messages.find(first);
  if (!front || !front->message || !is_worth_preloading(*front->message)) return;
  messages.visit_while(first, std::min(end, first + kMost), [](const MessageLane::Entry& entry) {
    if (entry.message) preload_head(*entry.message);
    return true;
  });
}

}  // namespace

[[gnu::flatten]] QueuePosition MessageLane::append(std::span<MessageRef> messages, bool tracked) {
  tracked_ += tracked ? messages.size() : 0;
  fresh_ += messages.size();
  appended_ += messages.size();
  appended_envelopes_ -= resident_bytes_ - ready_bytes_;
  const QueuePosition first = messages_.append(messages.size(), [&](std::size_t n) {
    ready_bytes_ += messages[n]->body().size();
    resident_bytes_ += messages[n]->size();
    return Entry(std::move(messages[n]), {}, tracked);
  });
  appended_envelopes_ += resident_bytes_ - ready_bytes_;
  return first;
}

[[gnu::flatten]] MessageBatch MessageLane::take_batch(std::uint64_t most, std::uint64_t bytes,
                                                      std::optional<std::uint32_t> holder) {
  assert(has_batch() && most != 0 && bytes != 0);
  const QueuePosition limit =
      std::min(next_fresh_ + most, is_paged() ? first_paged().first : end());
  preload_heads(messages_, next_fresh_, limit);
  MessageBatch batch;
  batch.reserve(limit - next_fresh_);
  std::uint64_t body_bytes = 0;
  const auto takes = [&](const Entry& entry) {
    if (batch.bytes() >= bytes || !entry.is_new()) return false;
    body_bytes += entry.message->body().size();
    return true;
  };
  if (holder) {
    messages_.visit_while(next_fresh_, limit, [&](Entry& entry) {
      if (!takes(entry)) return false;
      set_unacked(entry, *holder);
      batch.add(entry.message);
      return true;
    });
  } else {
    messages_.erase_while(next_fresh_, limit, [&](Entry& entry) {
      if (!takes(entry)) return false;
      note_departure(next_fresh_ + batch.size(), entry);
      batch.add(std::move(entry.message));
      return true;
    });
  }
  next_fresh_ += batch.size();
  fresh_ -= batch.size();
  resident_bytes_ -= batch.bytes();
  ready_bytes_ -= body_bytes;
  return batch;
}

[[gnu::flatten]] std::uint64_t MessageLane::acknowledge(const PositionRun& run,
                                                        std::uint32_t holder) {
  const auto is_held = [holder](const Entry& entry) {
    return entry.state() == State::kUnacked && entry.holder == holder;
  };
  preload_heads(messages_, run.first, run.end());
  QueuePosition at = run.first;
  if (two_steps_) {
    for (; at != run.end(); ++at) {
      Entry* entry = find(at);
      if (!entry || !is_held(*entry)) break;
      settled(*entry);
      erase(at, *entry);
    }
  } else {
    messages_.erase_while(run.first, run.end(), [&](const Entry& entry) {
      if (!is_held(entry)) return false;
      settled(entry);
      note_departure(at++, entry);
      return true;
    });
  }
  return at - run.first;
}

}  // namespace coney
