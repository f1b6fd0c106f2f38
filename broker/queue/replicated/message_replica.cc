#include "broker/queue/replicated/message_replica.h"

#include <algorithm>
#include <cassert>

#include "broker/model/message/stored_message.h"
#include "broker/queue/local/queue_tap.h"

namespace coney {
namespace {

QueueClients clients_of(QueueCore& core) {
  QueueClients clients{core.consumers().subscriptions(), {}};
  core.lanes().for_each([&](QueueLevel level, MessageLane& lane) {
    for (auto at = lane.next_resident(0); at < lane.next_fresh(); at = lane.next_resident(at + 1)) {
      const MessageLane::Entry& entry = *lane.find(at);
      if (entry.state() != MessageLane::State::kUnacked ||
          core.whose(entry) != QueueCore::Whose::kClients) {
        continue;
      }
      const ConsumerKey* holder = core.holder(entry);
      clients.held.push_back({at_level(level, at), holder ? std::optional(*holder) : std::nullopt});
    }
  });
  std::ranges::sort(clients.held, {}, &QueueClients::Held::position);
  return clients;
}

}  // namespace

// ---- creation and deletion ----

MessageReplica::MessageReplica(MessageQueue& queue, ReplicaPlacement place)
    : queue_(queue), replica_(queue, *this, leader_, copier_, std::move(place)) {}

MessageReplica& MessageReplica::attach(MessageQueue& queue, ReplicaPlacement place) {
  auto made = std::make_unique<MessageReplica>(queue, std::move(place));
  MessageReplica& replica = *made;
  queue.join(std::move(made));
  return replica;
}

ReplicaQueue MessageReplica::take_over(std::unique_ptr<MessageQueue> queue,
                                       ReplicaPlacement place) {
  assert(queue->may_be_replicated());
  QueueCore& core = queue->core();
  QueueClients clients = clients_of(core);
  const NodeNumber self = place.links->self().node;
  MessageReplica& replica = attach(*queue, std::move(place));
  // Messages that clients hold must not be paged out before this node's proxy has claimed them.
  for (const QueueClients::Held& held : clients.held) {
    core.claim(held.position, nullptr);
    replica.leader_.note_held(held.position, self);
  }
  core.end_claims();
  replica.start_with_messages();
  return {std::move(queue), &replica.replica_, std::move(clients)};
}

// The transient messages in memory go into the log, because a replica keeps all its messages.
void MessageReplica::start_with_messages() {
  OperationWriter transient;
  std::vector<std::pair<QueueLevel, QueuePosition>> kept;
  queue_.core().lanes().for_each([&](QueueLevel level, MessageLane& lane) {
    queue_.lanes().storage_of(level);
    lane.track_all([&](QueuePosition at, const MessageLane::Entry& entry) {
      kept.emplace_back(level, at);
      const StoredMessage stored(*entry.message);
      transient.add(
          PublishOperation{at_level(level, at), {}, entry.facts(), stored.prefix(), stored.data()});
    });
  });
  replica_.start();
  if (!transient.empty()) replica_.keep(transient.take());
  for (const auto& [level, at] : kept) queue_.lanes().storage_of(level).placed(at);
}

void MessageReplica::retire() {
  replica_.stop_waiting_for_commits();
  has_committed_close_ = false;
  send_answers();
}

// ---- leadership ----

void MessageReplica::lead() {
  assert(uncommitted_.size() == 0 && queue_.core().consumers().count() == 0);
  copier_.note_lead();
  queue_.set_time();
  queue_.used();  // This replica does not know when the queue was last used at the former leader.
  for (auto& lane : queue_.lanes().storages()) lane.storage->begin_leading();
  horizon_.begin_leading();
  // Only the first leader of a queue knows that no message has just been delivered.
  if (!queue_.lanes().storages().empty()) queue_.core().choice().start_without_credit();
  if (QueueAnnotations* annotations = queue_.find_annotations()) annotations->begin_to_decide();
  if (is_closed_) queue_.close();
}

void MessageReplica::serve(bool may) {
  assert(replica_.leads());
  queue_.set_time();
  for (auto& lane : queue_.lanes().storages()) lane.storage->stop_reading_up();
  may ? leader_.begin_to_serve() : queue_.core().lead(false);
  has_news_ = true;  // Calls may have waited for this.
  queue_.changed();
  if (may && !queue_.serves()) queue_.begin_to_serve();
}

// The proxies send their uncommitted publishes and their consumers to the next leader.
void MessageReplica::follow() {
  queue_.stop_leading();
  due_answers_.clear();
  has_committed_close_ = false;
  horizon_.stop_leading();
  leader_.stop_leading();
  uncommitted_.clear();
  queue_.core().set_under_way(0, 0);
}

// ---- decisions ----

void MessageReplica::append(MessageRef message, MessageFacts facts) {
  QueueCore& core = queue_.core();
  const QueueLevel level = core.judge(*message, facts);
  // Without the lane's slot in the delivery map, a restart would count the message as delivered.
  queue_.lanes().storage_of(level);
  const StoredMessage stored(*message);
  const QueuePosition position =
      replica_.publish(level, {0, {}, facts, stored.prefix(), stored.data()});
  uncommitted_.add({position, std::move(message), !core.will_expire_on_arrival(level, facts)});
  core.set_under_way(uncommitted_.count(), uncommitted_.bytes());
  replica_.note_decisions();
}

void MessageReplica::answer_when_committed(QueueCaller caller, QueueAnswer answer) {
  replica_.when_committed([this, due = DueAnswer{std::move(caller), std::move(answer)}] {
    due_answers_.push_back(due);
    has_news_ = true;
  });
  queue_.host().end_turn_later(queue_.id());
}

// An older replica would skip the operation, and could serve clients of a queue that others take
// for closed. In such a cluster, the commit shows only that this leader has no successor yet.
void MessageReplica::close() {
  replica_.all_know_close() ? replica_.log(CloseOperation{}) : replica_.log(AcceptOperation{});
  replica_.when_committed([this] { has_news_ = has_committed_close_ = true; });
  queue_.request_end_turn();
}

void MessageReplica::end_turn() {
  horizon_.plan();
  queue_.end_turn_begins();
  replica_.end_turn();
  // A lone replica inherits no horizon at its next start, and has only its own delivery marks.
  if (!replica_.has_others()) {
    for (const auto& [level, end] : horizon_.seen())
      queue_.lanes().storage_of(level).mark_delivered(end);
  }
  if (has_news_) tell_of_commits();
  if (replica_.serves()) leader_.answer_browses();
}

// ---- commits ----

void MessageReplica::logged(bool durable) {
  if (queue_.core().is_timed()) queue_.set_time();
  replica_.logged(durable);
  tell_of_commits();
}

void MessageReplica::tell_of_commits() {
  has_news_ = false;
  queue_.core().set_under_way(uncommitted_.count(), uncommitted_.bytes());
  queue_.changed();
  if (std::exchange(has_committed_close_, false)) queue_.closing()->committed();
  send_answers();
  queue_.calls().serve();
}

void MessageReplica::send_answers() {
  for (DueAnswer& each : std::exchange(due_answers_, {})) {
    queue_.host().answer(std::move(each.caller), queue_.id(), std::move(each.answer));
  }
}

// The leader has carried out its decisions about deliveries at once, before they were committed.
void MessageReplica::apply(const QueueOperation& operation) {
  has_news_ = true;
  if (const auto* publish = std::get_if<PublishOperation>(&operation)) return place(*publish);
  if (const auto* horizon = std::get_if<HorizonOperation>(&operation)) {
    return horizon_.apply(*horizon);
  }
  if (const auto* annotate = std::get_if<AnnotateOperation>(&operation)) {
    // The leader may have newer annotations already.
    if (replica_.leads()) return;
    return queue_.annotations().table().put(annotate->position, std::string(annotate->annotations));
  }
  is_closed_ |= std::holds_alternative<CloseOperation>(operation);
  QueueLanes& lanes = queue_.lanes();
  if (const auto* settle = std::get_if<SettleOperation>(&operation)) {
    lanes.storage_of(level_of(settle->first)).left({place_of(settle->first), settle->count});
  }
  const auto* given_back = std::get_if<ReturnOperation>(&operation);
  const bool is_own_announcement =
      given_back && given_back->counts == DeliveryCounts{} && replica_.leads();
  if (given_back && !queue_.core().leads() && !is_own_announcement) {
    lanes.storage_of(level_of(given_back->first))
        .returned_elsewhere({place_of(given_back->first), given_back->count}, given_back->counts);
  }
}

void MessageReplica::place(const PublishOperation& publish) {
  const QueueLevel level = level_of(publish.position);
  MessageLane& lane = queue_.lanes().lane_of(level);
  if (place_of(publish.position) < lane.end()) return;  // The message was already appended.
  // A snapshot of version 0.2.0 may omit an empty lane, so the lane's end may be unknown here.
  if (place_of(publish.position) != lane.end()) lane.skip_to(place_of(publish.position));
  if (keep(publish) && !queue_.lanes().keeps_letters(level)) ++placed_;
}

bool MessageReplica::keep(const PublishOperation& publish) {
  QueueLanes& lanes = queue_.lanes();
  const QueueLevel level = level_of(publish.position);
  assert(place_of(publish.position) == lanes.lane_of(level).end());
  const bool is_transferred = uncommitted_.is_next_transferred();
  // The leader still has the message, and a follower decodes it.
  MessageRef message = uncommitted_.commit(publish.position);
  if (!message) {
    message = StoredMessage::decode(publish.stored(), true);
    if (!message) {
      replica_.stop_at(publish.position, publish.stored());
      return false;
    }
    replica_.share(message);
  }
  if (lanes.keeps_letters(level)) {
    lanes.dead_letters().make_pending().add_committed(std::move(message), publish.facts);
  } else if (queue_.is_duplicate(*message, level) && replica_.leads() && !is_transferred) {
    if (queue_.host().tap()) tap_duplicate(queue_, message);
    // Followers call is_duplicate() too, so that their filters are current when they become leader.
    queue_.core().place_and_remove(level, std::move(message), publish.facts);
  } else {
    if (publish.facts.time != 0) leader_.note_committed(publish.facts.time);
    queue_.core().place(level, std::move(message), publish.facts);
    queue_.note_arrival(publish.position);
  }
  lanes.storage_of(level).placed(place_of(publish.position));
  return true;
}

// ---- snapshots ----

std::string MessageReplica::snapshot() const {
  OperationWriter operations;
  for (const auto& lane : queue_.lanes().storages()) lane.storage->describe(operations);
  horizon_.describe(operations);
  if (QueueAnnotations* annotations = queue_.find_annotations()) annotations->describe(operations);
  if (is_closed_) operations.add(CloseOperation{});
  return std::string(*operations.take());
}

// The messages were copied earlier. The last positions of a lane may have no messages.
void MessageReplica::restore(std::string_view snapshot) {
  horizon_.reset();
  is_closed_ = false;
  OperationReader reader(snapshot);
  while (const QueueOperation* operation = reader.next()) {
    if (const auto* horizon = std::get_if<HorizonOperation>(operation)) horizon_.apply(*horizon);
    is_closed_ |= std::holds_alternative<CloseOperation>(*operation);
    const auto* state = std::get_if<StateOperation>(operation);
    if (!state) continue;
    MessageLane& lane = queue_.lanes().lane_of(level_of(state->next));
    lane.skip_to(std::max(lane.end(), place_of(state->next)));
    // Otherwise snapshot() would leave out the lane's end.
    queue_.lanes().storage_of(level_of(state->next));
  }
}

QueuePosition MessageReplica::end(QueueLevel level) {
  return at_level(level, queue_.lanes().lane_of(level).end());
}

}  // namespace coney
