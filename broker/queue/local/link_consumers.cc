#include "broker/queue/local/link_consumers.h"

#include "broker/queue/local/message_queue.h"

namespace coney {

LinkConsumers::LinkConsumers(MessageQueue& queue)
    : queue_(queue),
      tells_activity_(queue.core().settings().type == QueueType::kQuorum &&
                      queue.core().settings().single_active_consumer) {}

void LinkConsumers::subscribed(const ConsumerKey& key) {
  if (queue_.core().has_question(key)) add_question(key);
  if (tells_activity_) untold_.push_back(key);
  changed();
}

void LinkConsumers::grant(const ConsumerKey& key, const LinkGrant& grant) {
  if (queue_.core().grant(key, grant)) add_question(key);
  has_grants_ = true;
  queue_.request_end_turn();
}

void LinkConsumers::add_question(const ConsumerKey& key) {
  const QueueReplication::Progress progress = queue_.replication_progress();
  questions_.push_back({key, progress.committed + progress.uncommitted});
}

void LinkConsumers::changed() {
  if (!questions_.empty() || !untold_.empty() || active() != told_active_)
    queue_.request_end_turn();
}

// A leader without its lease may miss confirmed messages, and consumers that have yet to attach.
void LinkConsumers::send_notices() {
  if (!queue_.core().leads()) return;
  tell_activity();
  std::erase_if(questions_, [this](const Question& question) { return ends(question); });
}

// Answers the question if it can.
bool LinkConsumers::ends(const Question& question) {
  QueueCore& core = queue_.core();
  if (!core.has_question(question.consumer)) return true;
  if (question.behind > queue_.replication_progress().committed) return false;
  const std::optional<LinkNotice> answer = core.answer_question(question.consumer);
  if (answer) notify(question.consumer, *answer);
  return answer.has_value();
}

std::optional<ConsumerKey> LinkConsumers::active() const {
  const ConsumerKey* key = tells_activity_ ? queue_.core().consumers().active() : nullptr;
  return key ? std::optional(*key) : std::nullopt;
}

// A consumer may be told twice, and its channel ignores the repetition.
void LinkConsumers::tell_activity() {
  const std::optional<ConsumerKey> now = active();
  if (now != told_active_) {
    if (told_active_) untold_.push_back(*told_active_);
    if (now) untold_.push_back(*now);
    told_active_ = now;
  }
  const ConsumerTable& table = queue_.core().consumers();
  for (const ConsumerKey& key : std::exchange(untold_, {})) {
    const ConsumerTable::Index index = table.find(key);
    if (index == ConsumerTable::kNobody || !table.options(index).has_link_credit) continue;
    notify(key, {.kind = key == now ? LinkNotice::Kind::kActive : LinkNotice::Kind::kWaiting});
  }
}

void LinkConsumers::notify(const ConsumerKey& key, const LinkNotice& notice) {
  QueueReplication* const replication = queue_.replication();
  replication ? replication->notify(key, notice) : queue_.host().notify(key, notice);
}

}  // namespace coney
