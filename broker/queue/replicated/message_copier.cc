#include "broker/queue/replicated/message_copier.h"

#include <algorithm>
#include <string>
#include <utility>

#include "broker/base/log/log.h"
#include "broker/model/message/stored_message.h"
#include "broker/queue/local/queue_browser.h"
#include "broker/queue/replicated/message_replica.h"
#include "broker/queue/replicated/slice_operations.h"

namespace coney {
namespace {

constexpr std::uint64_t kPartBytes = std::uint64_t{1} << 20;

void add(OperationWriter& to, QueueLevel level, QueuePosition place, const MessageFacts& facts,
         const Message& message) {
  const StoredMessage stored(message);
  to.add(PublishOperation{at_level(level, place), {}, facts, stored.prefix(), stored.data()});
}

void append(Payload& to, OperationWriter more) {
  if (more.empty()) return;
  to =
      to ? std::make_shared<const std::string>(std::string(*to).append(*more.take())) : more.take();
}

}  // namespace

bool MessageCopier::prepare_for_replicas() {
  return std::ranges::all_of(queue_.lanes().storages(), [](QueueLanes::LaneStorage& lane) {
    return lane.storage->store_transient_messages();
  });
}

// A position never identifies two messages, so the replica keeps its messages that are live in the
// snapshot. A former leader discards all messages, because its decisions may not have committed.
void MessageCopier::begin_copy(std::string_view snapshot) {
  // During a disk alarm, the copy begins again and again.
  if (!std::exchange(is_copying_, true))
    log::info(log::Category::kQueue,
              "queue '{}' in vhost '{}': this replica copies its missing messages from the leader",
              queue_.record().name, queue_.record().vhost);
  const bool has_gap = std::exchange(has_doubts_, false) && !is_beginning_of(snapshot);
  const bool may_have_other_history = snapshot.empty() || has_gap;
  if (std::exchange(has_led_, false) || may_have_other_history) queue_.lanes().clear();
  if (may_have_other_history) queue_.journal().forget_earlier_chunks(queue_.stored_id());
  if (QueueAnnotations* annotations = queue_.find_annotations())
    annotations->table().forget_if([](QueuePosition) { return true; });
  OperationReader reader(snapshot);
  while (const QueueOperation* operation = reader.next()) {
    const auto* state = std::get_if<StateOperation>(operation);
    if (!state) {
      replica_.apply(*operation);
      continue;
    }
    std::vector<PositionRange> live;
    live.reserve(state->live.size());
    for (const PositionRange& each : state->live) {
      live.push_back({place_of(each.first), place_of(each.last)});
    }
    // An earlier copy may have brought later messages, and their entries will be skipped.
    const QueuePosition end = queue_.lanes().lane_of(level_of(state->next)).end();
    if (end > place_of(state->next)) live.push_back({place_of(state->next), end - 1});
    queue_.lanes().storage_of(level_of(state->next)).keep_only(live);
  }
  queue_.changed();
}

bool MessageCopier::is_beginning_of(std::string_view snapshot) {
  OperationReader reader(snapshot);
  while (const QueueOperation* operation = reader.next()) {
    const auto* state = std::get_if<StateOperation>(operation);
    if (!state) continue;
    const QueuePosition end = queue_.lanes().lane_of(level_of(state->next)).end();
    if (end > place_of(state->next)) return false;
    const std::vector<PositionRange> here =
        queue_.lanes().storage_of(level_of(state->next)).positions();
    for (const PositionRange& live : state->live) {
      for (QueuePosition at = place_of(live.first); at < end && at <= place_of(live.last);) {
        const auto range = std::ranges::lower_bound(here, at, {}, &PositionRange::last);
        if (range == here.end() || range->first > at) return false;
        at = range->last + 1;
      }
    }
  }
  return true;
}

bool MessageCopier::has_any(QueueLevel level, PositionRange places) {
  const std::vector<PositionRange> here = queue_.lanes().storage_of(level).positions();
  const auto range = std::ranges::lower_bound(here, places.first, {}, &PositionRange::last);
  return range != here.end() && range->first <= places.last;
}

// The lanes are sent one after the other, the highest first.
QueuePosition MessageCopier::lacks_from(std::optional<QueuePosition> next) {
  if (!next) {
    QueueLevel highest = queue_.lanes().pending_letters() ? PendingLetters::kLevel : 0;
    queue_.core().lanes().for_each(
        [&highest](QueueLevel level, const MessageLane&) { highest = std::max(highest, level); });
    next = at_level(highest, 0);
  }
  const QueueLevel level = level_of(*next);
  return at_level(level, std::max(place_of(*next), queue_.lanes().lane_of(level).end()));
}

// Messages that were published after the snapshot arrive as Raft entries.
void MessageCopier::copy(const Payload& messages) {
  OperationReader reader(*messages);
  while (const QueueOperation* operation = reader.next()) {
    const auto* publish = std::get_if<PublishOperation>(operation);
    if (!publish) continue;
    MessageLane& lane = queue_.lanes().lane_of(level_of(publish->position));
    if (place_of(publish->position) < lane.end()) continue;
    lane.skip_to(place_of(publish->position));
    if (!replica_.keep(*publish)) break;
  }
  queue_.changed();
}

void MessageCopier::end_copy() {
  is_copying_ = false;
  // The copy may end in front of the messages that this replica has delivered in a lost history.
  for (auto& lane : queue_.lanes().storages()) lane.storage->limit_mark();
  queue_.changed();
  log::info(log::Category::kQueue,
            "queue '{}' in vhost '{}': the copy is complete, {} messages are here",
            queue_.record().name, queue_.record().vhost, queue_.core().ready_count());
}

// A part of a copy while it is read.
struct MessageCopier::Part {
  CopyRequest request;
  CopyThen then;
  RaftTerm term = 0;
  std::optional<MessagePlace> next;  // Is empty at the end of the queue.
  Payload operations{};              // Is null or not empty.
  int slices = 0;
};

void MessageCopier::read_copy(const CopyRequest& request, CopyThen then) {
  const MessagePlace from{level_of(request.from), place_of(request.from)};
  gather(
      std::make_shared<Part>(Part{request, std::move(then), replica_.replica().raft_term(), from}));
}

void MessageCopier::gather(const std::shared_ptr<Part>& part) {
  const std::uint64_t usual =
      queue_.core().ready_bytes() / std::max<std::uint64_t>(queue_.core().ready_count(), 1);
  BrowseCall call;
  call.most = static_cast<std::uint32_t>(
      std::clamp<std::uint64_t>(kPartBytes / std::max<std::uint64_t>(usual, 1), 1, call.kMost));
  call.from = part->next;
  read_slice(call,
             lifetime_.guard([this, part](const BrowseSlice& slice) { add_slice(part, slice); }));
}

// A slice has at most one chunk, which may hold a single message if memory was short. Each part
// costs a round trip and a sync, so small slices share one.
void MessageCopier::add_slice(const std::shared_ptr<Part>& part, const BrowseSlice& slice) {
  constexpr std::size_t kEnoughBytes = kChunkTargetBytes / 2;
  constexpr int kMostSlices = 64;
  if (slice.gone || awaits_repair(slice)) {
    if (part->slices != 0) send(*part);  // Otherwise the replica asks again.
    return;
  }
  append(part->operations, operations_of(slice));
  part->next = slice.next;
  const bool is_full = ++part->slices == kMostSlices ||
                       (part->operations && part->operations->size() >= kEnoughBytes);
  // In a later term, this replica may have discarded its own messages for a copy.
  const bool is_same_term = part->term == replica_.replica().raft_term();
  part->next && !is_full && is_same_term ? gather(part) : send(*part);
}

void MessageCopier::send(Part& part) {
  CopyPart whole{.copy = part.request.copy, .messages = {}, .is_last = !part.next};
  if (part.next) whole.next = at_level(part.next->level, part.next->position);
  PendingLetters* letters = queue_.lanes().pending_letters();
  if (whole.is_last && letters && !part.request.dead_letters_first) {
    OperationWriter dead;
    letters->lane().visit(0, [&dead](const ResidentMessage& each) {
      add(dead, PendingLetters::kLevel, each.position, each.facts, *each.message);
      return true;
    });
    append(part.operations, std::move(dead));
  }
  whole.messages = std::move(part.operations);
  part.then(whole);
}

// The copy goes on without a chunk that no replica could supply.
bool MessageCopier::awaits_repair(const BrowseSlice& slice) {
  if (!slice.failed) return false;
  QueueStorage& storage = queue_.lanes().storage_of(slice.next->level);
  const QueuePosition last = slice.next->position - 1;
  if (storage.is_lost(last)) return false;
  storage.rewrite(last);
  return true;
}

void MessageCopier::read_slice(const BrowseCall& call, BrowseThen then) {
  QueueBrowser(queue_, call, QueueBrowser::Purpose::kCopy).browse(then);
}

}  // namespace coney
