#include "broker/queue/local/queue_browser.h"

#include <algorithm>
#include <map>

#include "broker/model/message/stored_message.h"
#include "broker/queue/core/message_sorter.h"
#include "broker/queue/local/message_queue.h"

namespace coney {

// Where in a lane the look goes on.
struct QueueBrowser::LaneCursor {
  QueueLevel level = 0;
  MessageLane* lane = nullptr;
  QueuePosition position = 0;           // forward the next one, backward the one behind it
  std::optional<BrowsedChunk> paged{};  // what comes next is on disk
  bool lost = false;                    // and damaged
  std::uint64_t in_chunk = 0;

  MessagePlace place() const { return {level, position}; }
};

// A message that has an entry, or is shelved. False: the slice is full.
bool QueueBrowser::look_at(const LaneCursor& at, QueuePosition position) {
  if (is_full()) return false;
  using State = MessageLane::State;
  const MessageLane::Entry* const entry = at.lane->find(position);
  const bool is_shown = purpose_ == Purpose::kOperator;
  if (is_shown && (entry ? entry->state() == State::kLeaving : !at.lane->is_parked(position))) {
    slice_.passed += entry ? 0 : 1;
    return true;
  }
  const bool unacked = is_shown && entry && entry->state() == State::kUnacked;
  const bool is_on_disk = !entry || entry->is_hollow();
  if (unacked ? !call_.unacked : !call_.ready) {
    ++slice_.passed;
    return true;
  }
  if (contents_ && (contents_->level != at.level || !is_in({contents_->view.positions}, position)))
    return false;
  if (is_on_disk && !contents_) {
    if (!slice_.messages.empty()) return false;
    contents_ = BrowsedChunk{queue_.lanes().storage_of(at.level).view_with(position), at.level};
  }
  BrowsedMessage message{.place = {at.level, position},
                         .message = is_on_disk ? MessageRef() : entry->message,
                         .facts = entry ? entry->facts() : MessageFacts{},
                         .on_disk = !entry};
  message.facts.redelivered |= !is_shown && entry && entry->is_announced();
  MessageSorter* const sorter = queue_.core().choice().sorter();
  if (sorter && sorter->order().timetable().contains(at_level(at.level, position)))
    message.state = MessageState::kDelayed;
  if (unacked) {
    const QueueCore::Whose how = queue_.core().whose(*entry);
    message.state = how == QueueCore::Whose::kDead      ? MessageState::kDead
                    : how == QueueCore::Whose::kDelayed ? MessageState::kDelayed
                                                        : MessageState::kUnacked;
    if (const ConsumerKey* consumer = queue_.core().holder(*entry))
      message.consumer = queue_.client_of(*consumer);
  }
  message.age = age_of(at.lane->arrivals().of(position), queue_.host().uptime());
  bytes_ += entry ? entry->message->size() : 0;
  slice_.messages.push_back(std::move(message));
  return true;
}

// A chunk is a slice of its own. False: it is the next one, or what was asked for.
bool QueueBrowser::stop_at_paged(LaneCursor& at, const PagedRange& range) {
  if (is_full()) return false;
  if (!call_.ready) {
    ++slice_.passed;
    return true;
  }
  if (!slice_.messages.empty() || slice_.passed != 0) return false;
  BrowsedChunk chunk{.view = {}, .level = at.level, .arrivals = at.lane->arrivals()};
  auto view = queue_.lanes().storage_of(at.level).view(range);
  at.lost = !view;
  at.in_chunk = range.count;
  if (view) chunk.view = std::move(*view);
  chunk.view.positions = call_.backward
                             ? PositionRange{range.first, std::min(range.last, at.position - 1)}
                             : PositionRange{std::max(range.first, at.position), range.last};
  at.paged = std::move(chunk);
  at.position = call_.backward ? range.first : range.last + 1;
  return false;
}

// Both: false when the slice ends in this lane.
bool QueueBrowser::look_forward(LaneCursor& at) {
  MessageLane& lane = *at.lane;
  // A copy also has the ranges whose drop is not committed. Such a range ends the slice.
  QueueStorage* const storage = queue_.lanes().find_storage(at.level);
  const std::optional<PagedRange> dropped = purpose_ == Purpose::kCopy && storage
                                                ? storage->dropped_at_or_behind(at.position)
                                                : std::nullopt;
  while (true) {
    const PagedRange* paged = lane.paged_at_or_behind(at.position);
    if (dropped && at.position <= dropped->last && (!paged || dropped->first < paged->first))
      paged = &*dropped;
    if (!paged || at.position < paged->first) {
      const QueuePosition end = paged ? paged->first : lane.end();
      const QueuePosition next = lane.next_known(at.position, end);
      at.position = std::max(at.position, next);
      if (next < end) {
        if (!look_at(at, next)) return false;
        at.position = next + 1;
        continue;
      }
      if (!paged) return true;
    }
    if (!stop_at_paged(at, *paged)) return false;
    at.position = paged->last + 1;
  }
}

bool QueueBrowser::look_backward(LaneCursor& at) {
  MessageLane& lane = *at.lane;
  while (true) {
    const PagedRange* paged = lane.paged_before(at.position);
    if (!paged || at.position > paged->last + 1) {
      const auto previous = lane.previous_known(at.position, paged ? paged->last + 1 : 0);
      if (previous) {
        if (!look_at(at, *previous)) return false;
        at.position = *previous;
        continue;
      }
      if (!paged) return true;
      at.position = paged->last + 1;
    }
    if (!stop_at_paged(at, *paged)) return false;
    at.position = paged->first;
  }
}

void QueueBrowser::browse(const BrowseThen& then) {
  std::vector<LaneCursor> lanes;
  const auto add = [&](QueueLevel level, MessageLane& lane) {
    lanes.push_back({.level = level, .lane = &lane, .position = call_.backward ? lane.end() : 0});
  };
  PendingLetters* letters = queue_.lanes().pending_letters();
  if (letters && purpose_ == Purpose::kCopy) add(PendingLetters::kLevel, letters->lane());
  queue_.core().lanes().for_each(add);
  if (call_.backward) std::reverse(lanes.begin(), lanes.end());
  for (LaneCursor& at : lanes) {
    if (call_.from &&
        (call_.backward ? at.level < call_.from->level : at.level > call_.from->level)) {
      continue;
    }
    if (call_.from && at.level == call_.from->level) {
      at.position =
          call_.backward ? std::min(call_.from->position, at.position) : call_.from->position;
    }
    if (call_.backward ? look_backward(at) : look_forward(at)) continue;
    slice_.next = at.place();
    slice_.failed = slice_.is_damaged = at.lost;
    slice_.in_chunk = at.in_chunk;
    if (!at.paged || at.lost) break;
    return queue_.add_chunk(std::move(slice_), std::move(*at.paged), then);
  }
  contents_ ? answer_with_contents(then) : then(std::move(slice_));
}

void QueueBrowser::answer_with_contents(const BrowseThen& then) {
  const auto fill = [then, backward = call_.backward](BrowseSlice slice) {
    if (const std::optional<BrowsedChunk> chunk = std::exchange(slice.chunk, std::nullopt)) {
      std::map<QueuePosition, BrowsedMessage*> hollow;
      for (BrowsedMessage& each : slice.messages) {
        if (!each.message) hollow[each.place.position] = &each;
      }
      ChunkEntry entry;
      for (ChunkReader reader = chunk->view.bytes->read(); reader.next(entry);) {
        const auto found = hollow.find(entry.position);
        if (found == hollow.end()) continue;
        found->second->message = StoredMessage::decode(entry.payload, entry.persistent);
        if (found->second->on_disk) found->second->facts = chunk->view.facts_of(entry);
      }
    } else {
      const MessagePlace last = slice.messages.back().place;
      slice.next = {last.level, last.position + (backward ? 0 : 1)};
    }
    slice.in_chunk =
        std::erase_if(slice.messages, [](const BrowsedMessage& each) { return !each.message; });
    then(std::move(slice));
  };
  queue_.add_chunk(std::move(slice_), std::move(*contents_), fill);
}

}  // namespace coney
