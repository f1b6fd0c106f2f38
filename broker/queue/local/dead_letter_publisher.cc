#include "broker/queue/local/dead_letter_publisher.h"

#include <algorithm>
#include <utility>

#include "broker/dead_letter/death.h"
#include "broker/message/stored_message.h"
#include "broker/queue/local/queue_storage.h"
#include "broker/replication/queue_group.h"

namespace coney {
namespace {

constexpr std::uint64_t kPause = 20;  // milliseconds

// The target queues of a dead letter, without those that would form an endless cycle.
std::vector<QueueId> destinations(Catalog& catalog, const Vhost& vhost, const Exchange& exchange,
                                  const Message& dead, const Death& death) {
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
  return {.queue = from.record.name,
          .reason = reason,
          .time = from.host.wall_time() / 1000,
          .exchange = exchange,
          .routing_key = settings.dead_letter_routing_key,
          .honours_publisher = from.host.config().trust_publisher_deaths};
}

// The facts that a dead letter takes along to its target.
MessageFacts facts_of(const MessageFacts& facts) {
  return {.counts = facts.counts, .redelivered = facts.redelivered};
}

}  // namespace

PendingLetters& DeadLetterPublisher::make_pending() {
  if (!pending_) pending_ = std::make_unique<PendingLetters>();
  return *pending_;
}

void DeadLetterPublisher::send(const Source& from) {
  const bool must_arrive = from.core.settings().dead_letters_must_arrive();
  for (const DeadLetter& letter : std::exchange(letters_, {})) {
    must_arrive ? keep(from, letter) : send_once(from, letter);
  }
  if (pending_) send_pending(from);
}

// ---- at most once ----

void DeadLetterPublisher::send_once(const Source& from, const DeadLetter& letter) {
  std::vector<QueueId> queues;
  MessageRef dead;
  const Vhost* vhost = nullptr;
  if (const Exchange* exchange = dead_letter_exchange(from, vhost)) {
    const Death death = death_of(from, letter.reason);
    dead = after_death(*letter.message, death);
    queues = destinations(from.host.catalog(), *vhost, *exchange, *dead, death);
  }
  const QueueId source = letter.kept ? from.id : QueueId{};
  for (QueueId to : queues) {
    from.host.send_dead_letter({to, dead, facts_of(letter.facts), source, letter.position});
  }
  if (!letter.kept) return;
  if (queues.empty()) return from.core.release_dead(letter.position);
  unanswered_.emplace(letter.position, static_cast<std::uint32_t>(queues.size()));
}

void DeadLetterPublisher::arrived(QueueCore& core, QueuePosition position, QueueId by,
                                  bool accepted, std::uint64_t now) {
  if (pending_ && level_of(position) == PendingLetters::kLevel) {
    return pending_->answered(place_of(position), by, accepted, now);
  }
  const auto at = unanswered_.find(position);
  if (at == unanswered_.end() || --at->second != 0) return;
  unanswered_.erase(at);
  core.release_dead(position);
}

// ---- at least once ----

// The message is logged as a pending dead letter before the queue releases it.
void DeadLetterPublisher::keep(const Source& from, const DeadLetter& letter) {
  const MessageRef dead = after_death(*letter.message, death_of(from, letter.reason));
  const MessageFacts facts = facts_of(letter.facts);
  if (from.group) {
    const StoredMessage stored(*dead);
    from.group->publish(PendingLetters::kLevel, {0, {}, facts, stored.prefix(), stored.data()});
    make_pending().expect(*dead);
  } else {
    const QueuePosition place = make_pending().add(dead, facts, from.letters != nullptr);
    if (from.letters) from.letters->published(place, dead, {});
    if (from.letters && letter.kept) return release_when_synced(from, letter.position);
  }
  if (letter.kept) from.core.release_dead(letter.position);
}

// Releasing the message may delete its segment file at once, so the log has to have the dead letter
// first. A replicated queue needs no such wait, because it deletes nothing before the commit.
void DeadLetterPublisher::release_when_synced(const Source& from, QueuePosition position) {
  unanswered_.emplace(position, 1);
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
  while (pending_->has_next(from.now) && !must_pause(from)) {
    const PendingLetters::Letter letter = pending_->next(from.now);
    std::vector<QueueId> queues;
    bool misses_queue = false;
    if (exchange) {
      queues = destinations(from.host.catalog(), *vhost, *exchange, *letter.message, death);
      misses_queue = !from.host.catalog().last_missed().empty();
    }
    DeadLetterMail mail{{},
                        letter.message,
                        facts_of(letter.facts),
                        from.id,
                        at_level(PendingLetters::kLevel, letter.place),
                        true};
    if (must_arrive) {
      queues = pending_->route(letter.place, std::move(queues), from.now, misses_queue);
    } else {  // The strategy has changed meanwhile.
      mail.source = {};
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
