#include "broker/protocols/mqtt/state/retained_store.h"

#include <utility>

#include "broker/base/log/log.h"
#include "broker/client/submit.h"
#include "broker/model/message/stored_message.h"
#include "broker/protocols/mqtt/state/mqtt_queues.h"
#include "broker/queue/storage/shard_storage.h"

namespace coney {

RetainedStore::RetainedStore(Shard& shard, const std::string& vhost)
    : CacheUser(shard.storage().cache(), CacheKind::kRetained),
      shard_(shard),
      vhost_(vhost),
      log_(std::make_shared<KeyedLog>(
          shard, vhost, kMqttRetainedQueue,
          KeyedIndex(std::bind_front(&ShardCache::admits, &shard.storage().cache()), true))) {}

void RetainedStore::evict(Eviction /*how*/) {
  constexpr std::size_t kMostAtOnce = 50'000;
  log_->uncache(kMostAtOnce);
}

// ---- the answers to publishers ----

void RetainedStore::put(const std::string& topic, const MessageRef& message, Stored then,
                        KeyedLog::Arrival came_at) {
  put_will(
      topic, message,
      [this, then = std::move(then)](bool has_won) {
        shard_.run_later([then, has_won] { then(has_won); });
      },
      came_at);
}

void RetainedStore::put_will(const std::string& topic, const MessageRef& message, Stored then,
                             KeyedLog::Arrival came_at) {
  puts_.push_back({std::move(then), shard_.uptime()});
  write(
      topic, message,
      [this, &waiting = puts_.back()](bool has_won) {
        waiting.has_won = has_won;
        waiting.marks = shard_.is_in_cluster() ? log_->marks() : 0;
        answer_puts();
      },
      came_at);
}

void RetainedStore::after_puts(std::function<void()> then) {
  if (shard_.is_ending()) return then();
  followers_.push_back(
      {[this, then = std::move(then)] { shard_.run_later(then); }, answered_puts_ + puts_.size()});
  answer_followers();
}

void RetainedStore::answer_puts() {
  while (!puts_.empty() && puts_.front().marks) {
    if (puts_.front().marks > heeded_marks_) return update_catalog();
    const Put put = std::move(puts_.front());
    puts_.pop_front();
    ++answered_puts_;
    put.then(put.has_won);
    answer_followers();
  }
}

void RetainedStore::answer_followers() {
  constexpr std::uint64_t kStuckAfter = 5000;  // Milliseconds.
  const bool is_stuck = !puts_.empty() && shard_.uptime() > puts_.front().since + kStuckAfter;
  for (; !followers_.empty() && (is_stuck || followers_.front().puts <= answered_puts_);
       followers_.pop_front())
    followers_.front().then();
}

// After a failure, the next tick tries again.
void RetainedStore::update_catalog() {
  if (std::exchange(updates_catalog_, true)) return;
  const auto updated = [self = weak_from_this(),
                        marks = log_->marks()](const TopologyAnswer& answer) {
    const auto store = self.lock();
    if (!store) return;
    store->updates_catalog_ = false;
    if (answer.error) return;
    store->heeded_marks_ = marks;
    store->answer_puts();
  };
  submit(shard_, PermittedCommand::catching_up(), shard_.back_here<TopologyAnswer>(updated));
}

// ---- changes ----

void RetainedStore::write(const std::string& topic, const MessageRef& message, Stored then,
                          KeyedLog::Arrival came_at) {
  if (!message || message->body().empty())
    return log_->write_newest({topic}, std::move(then), came_at);
  if (!has_room(topic, message->size())) {
    ++refused_;
    last_refused_ = topic;
    if (!log_->index().find(topic) && !coming_.contains(topic)) return then(true);
    return log_->write_newest({topic}, std::move(then),
                              came_at);  // The old message is out of date.
  }
  const MessageRef by_leaders_clock = with_later_expiry(message, log_->clock_difference());
  const StoredMessage stored(*by_leaders_clock);
  const std::string value = std::string(stored.prefix()).append(stored.data());
  if (!log_->index().find(topic) && coming_.try_emplace(topic, value.size()).second)
    coming_bytes_ += value.size();
  log_->write_newest(
      {topic, {}, value},
      [this, topic, then = std::move(then)](bool has_won) {
        if (const auto came = coming_.extract(topic)) coming_bytes_ -= came.mapped();
        then(has_won);
      },
      came_at);
}

bool RetainedStore::has_room(const std::string& topic, std::uint64_t size) const {
  const MqttConfig& config = shard_.config().mqtt;
  const KeyedIndex& index = log_->index();
  const KeyedIndex::Entry* old = index.find(topic);
  const bool is_new = !old && !coming_.contains(topic);
  return (!is_new || index.count() + coming_.size() < config.max_retained_messages) &&
         index.bytes() - (old ? old->size : 0) + coming_bytes_ + size <= config.max_retained_bytes;
}

void RetainedStore::tick(bool expects_late_writes) {
  constexpr std::uint64_t kBetweenWarnings = 10'000;  // Milliseconds.
  log_->keep_garbage(expects_late_writes);
  log_->tick();
  weighed_ == log_->index().cached_bytes() ? offer_rest() : warm();
  make_room();
  answer_puts();
  answer_followers();
  if (refused_ == 0 || shard_.uptime() < next_warning_) return;
  next_warning_ = shard_.uptime() + kBetweenWarnings;
  log::warning(log::Category::kQueue,
               "{} MQTT messages were not retained, the last one for topic '{}': vhost '{}' has {} "
               "retained messages with {} bytes, and mqtt.retained_message_store.max_messages and "
               "max_size_bytes allow {} and {}",
               std::exchange(refused_, 0), last_refused_, vhost_, log_->index().count(),
               log_->index().bytes(), shard_.config().mqtt.max_retained_messages,
               shard_.config().mqtt.max_retained_bytes);
  sweeps_from_ = sweeps_from_.value_or("");
  make_room();
}

// Expired messages are otherwise only hidden. Each tick looks at a part of them.
void RetainedStore::make_room() {
  constexpr std::size_t kMostAtOnce = 20'000;
  if (!sweeps_from_) return;
  const KeyedIndex::Entries& entries = log_->index().entries();
  std::vector<std::string> expired;
  auto at = entries.lower_bound(*sweeps_from_);
  for (std::size_t n = 0; n != kMostAtOnce && at != entries.end(); ++n, ++at) {
    if (at->second.message && !reader_.unexpired(at->second.message)) expired.push_back(at->first);
  }
  sweeps_from_ = at == entries.end() ? std::nullopt : std::optional(at->first);
  for (const std::string& topic : expired) {
    if (!is_full()) log_->remove_as_known(topic);
  }
}

}  // namespace coney
