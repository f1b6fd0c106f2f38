#include "broker/queue/local/dead_letter_publisher.h"

#include <algorithm>
#include <utility>

#include "broker/base/log/log.h"
#include "broker/model/dead_letter/death.h"
#include "broker/model/message/stored_message.h"
#include "broker/model/trace/message_tap.h"
#include "broker/queue/local/queue_lanes.h"
#include "broker/replication/queue_group.h"

namespace coney {
namespace {

constexpr std::uint64_t kPause = 20;  // milliseconds

// The window shrinks when the node is short of memory.
std::uint64_t letter_window(const QueueJournal& journal) {
  constexpr std::uint64_t kSmallest = std::uint64_t{256} << 10;
  return std::clamp(journal.queue_window() / 2, kSmallest, PendingLetters::kMostOutBytes);
}

// The target queues of a dead letter, without those that would form an endless cycle.
std::vector<QueueId> destinations(RoutingCatalog& catalog, const Vhost& vhost,
                                  const Exchange& exchange, const Message& dead,
                                  const Death& death) {
  std::vector<QueueId> queues;
  const auto header = dead.header().substr(amqp::kContentHeaderSize);
  const auto properties = *amqp::PropertyList::decode(header);
  catalog.route(vhost, exchange, routing_keys_after_death(dead, death), *properties.headers,
                queues);
  if (queues.empty()) return queues;
  for (const std::string& name : queues_that_end_cycle(dead)) {
    if (const CatalogQueue* queue = vhost.find_queue(name)) std::erase(queues, queue->id);
  }
  return queues;
}

const Exchange* dead_letter_exchange(const DeadLetterPublisher::Source& from, const Vhost*& vhost) {
  const auto& name = from.core.settings().dead_letter_exchange;
  vhost = from.host.catalog().find_vhost(from.record.vhost);
  return vhost && name ? vhost->find_exchange(*name) : nullptr;
}

// The result holds views into the queue's settings.
Death death_of(const DeadLetterPublisher::Source& from, DeathReason reason) {
  const QueueSettings& settings = from.core.settings();
  std::string_view exchange;
  if (settings.dead_letter_exchange) exchange = *settings.dead_letter_exchange;
  const std::uint64_t now = from.host.wall_time();
  return {.queue = from.record.name,
          .reason = reason,
          .time = now / 1000,
          .exchange = exchange,
          .routing_key = settings.dead_letter_routing_key,
          .honours_publisher = from.host.config().trust_publisher_deaths,
          .milliseconds = static_cast<std::uint16_t>(now % 1000)};
}

// The facts that a dead letter takes along to its target.
MessageFacts facts_of(const MessageFacts& facts) {
  return {.counts = facts.counts, .redelivered = facts.redelivered};
}

[[gnu::cold]] void tap_letter(const DeadLetterPublisher::Source& from, const MessageRef& letter,
                              std::span<const QueueId> targets,
                              std::optional<QueuePosition> position) {
  MessageStep step{.kind = MessageStep::Kind::kDeadLettered,
                   .vhost = from.record.vhost,
                   .queue = from.record.name,
                   .position = position};
  if (const Vhost* vhost = nullptr; dead_letter_exchange(from, vhost)) {
    step.targets = targets;
  } else {
    step.reason = "no_exchange";
  }
  from.host.tap()->see(step, {&letter, 1});
}

}  // namespace

PendingLetters& DeadLetterPublisher::make_pending() {
  if (!pending_) pending_ = std::make_unique<PendingLetters>();
  return *pending_;
}

void DeadLetterPublisher::take(DeadLetter letter) {
  taken_memory_ += PendingLetters::memory_of(*letter.message);
  letters_.push_back(std::move(letter));
}

// A letter must not overtake the pending ones.
bool DeadLetterPublisher::has_room_to_send(const QueueJournal& journal) const {
  if (pending_ && pending_->has_unsent()) return false;
  return taken_memory_ + sent_memory_ < letter_window(journal);
}

bool DeadLetterPublisher::has_room_to_keep(const QueueJournal& journal) const {
  const std::uint64_t uncommitted = pending_ ? pending_->uncommitted_memory() : 0;
  return taken_memory_ + unsynced_memory_ + uncommitted < letter_window(journal) &&
         !journal.congested();
}

void DeadLetterPublisher::send(const Source& from) {
  const bool must_arrive = from.core.settings().dead_letters_must_arrive();
  taken_memory_ = 0;
  for (const DeadLetter& letter : std::exchange(letters_, {})) {
    const bool waits =
        must_arrive || (!has_room_to_send(from.journal) && from.lanes.may_keep_letters());
    waits ? keep(from, letter) : send_once(from, letter);
  }
  if (pending_) send_pending(from);
}

// The at-most-once letter that was routed last does not wait for a node that is away. It would hold
// up the letters for other targets, and reach those twice after a restart.
void DeadLetterPublisher::report_absent_target(const Source& from) {
  constexpr std::uint64_t kBetweenReports = 60'000;  // milliseconds
  if (from.now < silent_until_ || !from.host.catalog().has_missed_owed_queue()) return;
  silent_until_ = from.now + kBetweenReports;
  log::warning(
      log::Category::kDefault,
      "queue '{}' in vhost '{}' drops its dead letters for queue '{}', whose node is unreachable",
      from.record.name, from.record.vhost, from.host.catalog().last_missed().front()->record->name);
}

// ---- straight to the targets ----

void DeadLetterPublisher::send_once(const Source& from, const DeadLetter& letter) {
  std::vector<QueueId> queues;
  MessageRef dead;
  const Vhost* vhost = nullptr;
  if (const Exchange* exchange = dead_letter_exchange(from, vhost)) {
    const Death death = death_of(from, letter.reason);
    dead = after_death(*letter.message, death);
    queues = destinations(from.host.catalog(), *vhost, *exchange, *dead, death);
    report_absent_target(from);
  }
  if (from.host.tap()) tap_letter(from, dead ? dead : letter.message, queues, std::nullopt);
  const QueuePosition position = letter.kept ? letter.position : ++last_ticket_;
  if (queues.empty()) return from.core.release_dead(position);
  for (QueueId to : queues) {
    from.host.send_dead_letter({to, dead, facts_of(letter.facts), from.id, position});
  }
  const std::uint64_t memory = PendingLetters::memory_of(*letter.message) * queues.size();
  if (unanswered_.emplace(position, Unanswered{queues.size(), memory}).second)
    sent_memory_ += memory;
}

void DeadLetterPublisher::arrived(QueueCore& core, QueuePosition position, QueueId by,
                                  bool accepted, std::uint64_t now) {
  if (pending_ && level_of(position) == PendingLetters::kLevel) {
    const bool is_done = accepted || !core.settings().dead_letters_must_arrive();
    return pending_->answered(place_of(position), by, is_done, now);
  }
  const auto at = unanswered_.find(position);
  if (at == unanswered_.end() || --at->second.answers != 0) return;
  (at->second.awaits_log ? unsynced_memory_ : sent_memory_) -= at->second.memory;
  unanswered_.erase(at);
  core.release_dead(position);
}

// ---- pending letters ----

// The message is logged as a pending dead letter before the queue releases it.
void DeadLetterPublisher::keep(const Source& from, const DeadLetter& letter) {
  const MessageRef dead = after_death(*letter.message, death_of(from, letter.reason));
  const MessageFacts facts = facts_of(letter.facts);
  QueueStorage* const storage = from.lanes.letter_storage();
  if (from.group) {
    const StoredMessage stored(*dead);
    from.group->publish(PendingLetters::kLevel, {0, {}, facts, stored.prefix(), stored.data()});
    make_pending().expect(*dead);
  } else {
    const bool logs = storage && (letter.message->persistent() ||
                                  from.core.settings().type == QueueType::kQuorum);
    const QueuePosition place = make_pending().add(dead, facts, logs);
    if (logs) storage->published(place, dead, {});
    if (logs && letter.kept) return release_when_synced(from, letter);
  }
  if (letter.kept) from.core.release_dead(letter.position);
}

// Releasing the message may delete its segment file at once, so the log has to have the dead letter
// first. A replicated queue needs no such wait, because it deletes nothing before the commit.
void DeadLetterPublisher::release_when_synced(const Source& from, const DeadLetter& letter) {
  const QueuePosition position = letter.position;
  const std::uint64_t memory = PendingLetters::memory_of(*letter.message);
  if (unanswered_.emplace(position, Unanswered{1, memory, true}).second) unsynced_memory_ += memory;
  from.journal.call_when(Durability::kFsync, [&host = from.host, id = from.id, position](bool) {
    host.answer_dead_letter(id, position, id, true);
  });
}

void DeadLetterPublisher::send_pending(const Source& from) {
  const bool must_arrive = from.core.settings().dead_letters_must_arrive();
  const Vhost* vhost = nullptr;
  const Exchange* exchange = dead_letter_exchange(from, vhost);
  const Death death = death_of(from, {});
  paused_until_ = 0;
  pending_->set_window(must_arrive ? PendingLetters::kMostOut : SIZE_MAX,
                       letter_window(from.journal));
  while (pending_->has_next(from.now) && !(must_arrive && must_pause(from))) {
    const PendingLetters::Letter letter = pending_->next(from.now);
    std::vector<QueueId> queues;
    bool misses_queue = false;
    if (exchange) {
      queues = destinations(from.host.catalog(), *vhost, *exchange, *letter.message, death);
      misses_queue = must_arrive && !from.host.catalog().last_missed().empty();
      if (!must_arrive) report_absent_target(from);
    }
    DeadLetterMail mail{{},
                        letter.message,
                        facts_of(letter.facts),
                        from.id,
                        at_level(PendingLetters::kLevel, letter.place),
                        must_arrive};
    if (from.host.tap() && !(must_arrive && queues.empty()))
      tap_letter(from, letter.message, queues, mail.position);
    if (must_arrive || !queues.empty()) {
      queues = pending_->route(letter.place, std::move(queues), from.now, misses_queue);
    } else {
      pending_->give_up(letter.place);
    }
    for (QueueId to : queues) {
      mail.queue = to;
      from.host.send_dead_letter(mail);
    }
  }
  if (pending_->is_waiting() && !std::exchange(awaits_changes_, true)) {
    from.host.tell_of_changes(from.id);
  }
}

// Dead letters are throttled like publishers, because unwritten log records take memory.
bool DeadLetterPublisher::must_pause(const Source& from) {
  paused_until_ = from.journal.congested() ? from.now + kPause : 0;
  return paused_until_ != 0;
}

void DeadLetterPublisher::try_again() {
  awaits_changes_ = false;
  if (pending_) pending_->stop_waiting();
}

void DeadLetterPublisher::start_over() {
  letters_.clear();
  unanswered_.clear();
  taken_memory_ = sent_memory_ = unsynced_memory_ = 0;
  awaits_changes_ = false;
  paused_until_ = 0;
  if (pending_) pending_->start_over();
}

std::optional<std::uint64_t> DeadLetterPublisher::next_retry() const {
  if (paused_until_ != 0) return paused_until_;
  return pending_ ? pending_->next_retry() : std::nullopt;
}

// ---- dead letters of other queues ----

void DeadLetterPublisher::turn_away(QueueId source) {
  if (std::find(turned_away_.begin(), turned_away_.end(), source) == turned_away_.end()) {
    turned_away_.push_back(source);
  }
}

void DeadLetterPublisher::tell_of_room(QueueHost& host) {
  for (QueueId source : std::exchange(turned_away_, {})) {
    host.tell_of_room(source);
  }
}

}  // namespace coney
