#include "broker/queue/stream/stream_browser.h"

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <utility>
#include <vector>

#include "broker/queue/stream/stream_queue.h"

namespace coney {
namespace {

bool is_browsed_run(const BrowsedMessage& each) {
  return StreamRun::of(*each.message).has_value();
}

// Fills a slice with the messages in runs, within the limits of a call.
class UnpackedSlice {
 public:
  UnpackedSlice(const BrowseCall& call, const RunPages& runs, BrowseSlice& slice)
      : call_(call), runs_(runs), slice_(slice) {}

  // Returns false if the slice has ended in front of the message or within it.
  bool add(const BrowsedMessage& stored) {
    const StreamMessage whole{stored.place.position, stored.facts.time, stored.message,
                              stored.facts.further};
    if (!is_browsed_run(stored)) return add_one(stored, whole);
    if (is_full() || unpacked_ >= BrowseCall::kMostBytes) return end_at(whole);
    unpacked_ += runs_.unpacked_size(*stored.message);
    const StreamPagePtr page = runs_.unpack(whole);
    const std::size_t size = page->messages.size();
    std::size_t at = call_.from ? page->find(call_.from->position) : call_.backward ? size : 0;
    while (call_.backward ? at != 0 : at != size) {
      if (!add_one(stored, page->messages[call_.backward ? --at : at++])) return false;
    }
    return true;
  }

 private:
  bool is_full() const {
    return slice_.messages.size() >= call_.most || bytes_ >= BrowseCall::kMostBytes;
  }

  bool end_at(const StreamMessage& next) {
    slice_.next = MessagePlace{0, call_.backward ? next.offset + 1 : next.first()};
    return false;
  }

  bool add_one(const BrowsedMessage& stored, const StreamMessage& each) {
    if (is_full()) return end_at(each);
    bytes_ += each.message->size();
    slice_.messages.push_back({.place = {0, each.offset},
                               .message = each.message,
                               .facts = each.facts(),
                               .on_disk = stored.on_disk,
                               .age = stored.age});
    return true;
  }

  const BrowseCall& call_;
  const RunPages& runs_;
  BrowseSlice& slice_;
  std::uint64_t bytes_ = 0, unpacked_ = 0;
};

BrowseSlice without_runs(BrowseSlice slice, const BrowseCall& call, const RunPages& runs) {
  std::uint64_t unreadable = 0;
  std::vector<BrowsedMessage> stored =
      slice.chunk ? messages_of(*slice.chunk, unreadable) : slice.messages;
  if (std::ranges::none_of(stored, is_browsed_run)) return slice;
  if (slice.chunk && call.backward) std::ranges::reverse(stored);
  slice.chunk.reset();
  slice.messages.clear();
  UnpackedSlice unpacked(call, runs, slice);
  for (const BrowsedMessage& each : stored) {
    if (!unpacked.add(each)) break;
  }
  return slice;
}

void browse_tail(StreamQueue& stream, const BrowseCall& call, QueuePosition from,
                 BrowseSlice& slice) {
  const std::vector<StreamMessage>& messages = stream.core().tail().messages;
  const std::uint64_t now = stream.host().wall_time();
  std::size_t at = stream.core().tail().find(from);
  if (call.backward && at != messages.size() && messages[at].first() < from) ++at;
  std::uint64_t bytes = 0;
  while (call.backward ? at != 0 : at != messages.size()) {
    const StreamMessage& each = messages[call.backward ? --at : at++];
    if (each.offset >= stream.core().committed()) {
      if (call.backward) continue;
      return;
    }
    if (slice.messages.size() >= call.most || bytes >= BrowseCall::kMostBytes) {
      slice.next = MessagePlace{0, call.backward ? each.offset + 1 : each.first()};
      return;
    }
    bytes += each.message->size();
    const std::uint64_t age = now - std::min(now, each.time);
    slice.messages.push_back({.place = {0, each.offset},
                              .message = each.message,
                              .facts = each.facts(),
                              .age = {age, age}});
  }
}

}  // namespace

void browse_stored(StreamQueue& stream, const BrowseCall& call, const BrowseThen& then) {
  BrowseSlice slice;
  if (!call.ready) return then(std::move(slice));
  QueuePosition from = call.from ? call.from->position : 0;
  if (call.backward) from = std::min(call.from ? from : UINT64_MAX, stream.core().committed());
  if (call.backward) browse_tail(stream, call, from, slice);
  const bool tail_has_more = slice.next.has_value();
  const auto chunk =
      call.backward ? stream.core().chunk_before(from) : stream.core().chunk_at_or_behind(from);
  if (call.backward && (tail_has_more || !slice.messages.empty())) {
    if (!tail_has_more && chunk) slice.next = MessagePlace{0, stream.core().tail().first()};
    return then(std::move(slice));
  }
  if (!chunk || !stream.storage()) {
    if (!call.backward) browse_tail(stream, call, from, slice);
    return then(std::move(slice));
  }
  const auto [first, last] = chunk->positions;
  slice.next = MessagePlace{0, call.backward ? first : last + 1};
  slice.failed = slice.is_damaged = chunk->lost;
  slice.in_chunk = last - first + 1;
  if (chunk->lost) return then(std::move(slice));
  BrowsedChunk browsed{.view = stream.storage()->view(chunk->number), .stream = true};
  browsed.view.positions = call.backward ? PositionRange{first, std::min(last, from - 1)}
                                         : PositionRange{std::max(first, from), last};
  stream.add_chunk(std::move(slice), std::move(browsed), then);
}

void browse_unpacked(StreamQueue& stream, const RunPages& runs, const BrowseCall& call,
                     BrowseThen then) {
  browse_stored(stream, call,
                [call, runs = runs.for_later(), then = std::move(then)](BrowseSlice slice) {
                  then(without_runs(std::move(slice), call, runs));
                });
}

}  // namespace coney
