#include "broker/queue/stream/stream_machine.h"

#include <algorithm>
#include <utility>
#include <variant>

#include "broker/base/log/log.h"
#include "broker/model/message/stored_message.h"
#include "broker/queue/replicated/slice_operations.h"
#include "broker/queue/stream/stream_browser.h"
#include "broker/queue/stream/stream_queue.h"

namespace coney {

// ---- committed entries ----

// A publish that is applied again is ignored, because the stream already has its message.
void StreamMachine::apply(const QueueOperation& operation) {
  if (const auto* tracked = std::get_if<TrackOperation>(&operation))
    return stream_.publisher().track(*tracked);
  const auto* publish = std::get_if<PublishOperation>(&operation);
  if (!publish || publish->position < stream_.core().end()) return;
  MessageRef message = StoredMessage::decode(publish->stored(), true);
  if (!message) return stream_.replica()->stop_at(publish->position, publish->stored());
  if (StreamRun::of(*message)) stream_.replica()->deliver_in_full();
  stream_.core().place(
      {publish->position, publish->facts.time, std::move(message), publish->facts.further});
  stream_.storage()->placed();
}

std::string StreamMachine::snapshot() const {
  StateOperation state{stream_.core().end(), {}};
  if (stream_.core().begin() != stream_.core().end())
    state.live.push_back({stream_.core().begin(), stream_.core().end() - 1});
  OperationWriter operations;
  operations.add(state);
  stream_.core().tracking().write(operations);
  operations.add(RetentionOperation{stream_.core().begin()});
  return std::string(*operations.take());
}

// The stream has the messages already; see MessageReplica::restore(). At a start the snapshot has
// no state, and the tracking has come from the log.
void StreamMachine::restore(std::string_view snapshot) {
  OperationReader reader(snapshot);
  while (const QueueOperation* operation = reader.next()) {
    if (std::holds_alternative<StateOperation>(*operation)) stream_.core().tracking() = {};
    if (const auto* tracked = std::get_if<TrackOperation>(operation))
      stream_.publisher().track(*tracked);
  }
}

bool StreamMachine::has_any(QueueLevel /*level*/, PositionRange places) {
  return stream_.core().begin() <= places.last;
}

// ---- leadership ----

QueuePosition StreamMachine::end(QueueLevel /*level*/) {
  return stream_.core().end();
}

void StreamMachine::lead() {
  stream_.trimmer().lead();
  stream_.warm();
}

// Committed messages may be read at any time, but only a leader with its lease knows all of them.
void StreamMachine::serve(bool may) {
  if (may) stream_.core().answer_questions();
}

void StreamMachine::follow() {
  stream_.leader().resign();
  stream_.warm();
}

// ---- copying to replicas that are far behind ----

// All replicas have the same messages at the same offsets, so the local messages stay, unless the
// leader's retention has deleted the messages that follow them. An empty snapshot discards all
// messages, because there may be gaps between them.
void StreamMachine::begin_copy(std::string_view snapshot) {
  const bool may_have_other_history = snapshot.empty() || has_doubts_;
  QueuePosition begin = 0;
  OperationReader reader(snapshot);
  const QueueOperation* operation = reader.next();
  if (const auto* state = operation ? std::get_if<StateOperation>(operation) : nullptr) {
    begin = state->live.empty() ? state->next : state->live.front().first;
    const StreamCore& core = stream_.core();
    const bool is_beginning = core.begin() <= begin && core.end() <= state->next &&
                              core.count() == core.end() - core.begin();
    if ((!std::exchange(has_doubts_, false) || is_beginning) && begin <= core.end()) return;
  }
  stream_.core().tracking() = {};
  stream_.trimmer().forget_ages();
  stream_.storage()->clear(begin);
  if (may_have_other_history) stream_.journal().forget_earlier_chunks(stream_.stored_id());
}

QueuePosition StreamMachine::lacks_from(std::optional<QueuePosition> next) {
  return std::max(next.value_or(0), stream_.core().end());
}

void StreamMachine::copy(const Payload& messages) {
  OperationReader reader(*messages);
  while (const QueueOperation* operation = reader.next()) {
    apply(*operation);
    if (stream_.replica()->has_stopped()) break;
  }
  stream_.commit();
}

void StreamMachine::end_copy() {
  if (stream_.core().count() == 0) return;
  log::info(log::Category::kQueue,
            "stream '{}' in vhost '{}': this replica has the messages up to offset {}",
            stream_.record().name, stream_.record().vhost, stream_.core().end() - 1);
}

void StreamMachine::read_copy(const CopyRequest& request, CopyThen then) {
  const QueuePosition from = request.from;
  const auto chunk = stream_.core().chunk_at_or_behind(from);
  const auto read = [this, chunk, copy = request.copy,
                     then = std::move(then)](const BrowseSlice& slice) {
    if (slice.gone) return;
    // When the replica asks again, the chunk has been repaired or given up.
    if (slice.failed && !chunk->lost) return stream_.storage()->rewrite(chunk->number);
    CopyPart part{.copy = copy, .messages = {}, .is_last = !slice.next};
    if (slice.next) part.next = slice.next->position;
    OperationWriter messages = operations_of(slice);
    if (!messages.empty()) part.messages = messages.take();
    then(part);
  };
  browse_stored(stream_, {.from = MessagePlace{0, from}}, stream_.lifetime().guard(read));
}

// Without the commit, the slice would lack the messages that were applied in this turn.
void StreamMachine::read_slice(const BrowseCall& call, BrowseThen then) {
  stream_.commit();
  browse_stored(stream_, call, then);
}

}  // namespace coney
