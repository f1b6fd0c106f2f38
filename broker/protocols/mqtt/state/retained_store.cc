#include "broker/protocols/mqtt/state/retained_store.h"

#include <utility>

#include "broker/base/log/log.h"
#include "broker/client/submit.h"
#include "broker/model/message/mqtt_trailer.h"
#include "broker/model/message/stored_message.h"
#include "broker/protocols/mqtt/state/mqtt_queues.h"
#include "protocols/mqtt/topic.h"

namespace coney {
namespace {

constexpr std::uint64_t kRetainedCacheBytes = std::uint64_t{64} << 20;

// Returns a key before which no further key can match, or nullopt if none can match at all.
// REQUIRES: the filter does not match `key`.
std::optional<std::string> next_candidate(std::string_view key, std::string_view filter) {
  for (std::size_t begin = 0; begin <= key.size();) {
    const std::string_view parent = key.substr(0, begin), rest = key.substr(begin);
    const std::string_view level = rest.substr(0, rest.find('/'));
    const std::string_view wanted = filter.substr(0, filter.find('/'));
    if (wanted == "#") break;
    if (wanted != "+" && wanted != level) {
      const std::string child = std::string(wanted) + '/';
      if (rest < child) return std::string(parent).append(rest < wanted ? wanted : child);
      if (parent.empty()) return std::nullopt;
      return std::string(parent.substr(0, begin - 1)) + static_cast<char>('/' + 1);
    }
    begin += level.size() + 1;
    if (wanted.size() == filter.size() && begin <= key.size())
      return std::string(key.substr(0, begin - 1)) + static_cast<char>('/' + 1);
    filter.remove_prefix(std::min(filter.size(), wanted.size() + 1));
  }
  return std::string(key) + '\0';
}

}  // namespace

KeyedIndex::Entries::const_iterator find_match(const KeyedIndex::Entries& entries,
                                               KeyedIndex::Entries::const_iterator at,
                                               std::string_view filter, std::size_t& steps) {
  for (; at != entries.end() && steps != 0 && !mqtt::matches(filter, at->first); --steps) {
    const std::optional<std::string> next = next_candidate(at->first, filter);
    at = next ? entries.lower_bound(*next) : entries.end();
  }
  return at;
}

RetainedStore::RetainedStore(Shard& shard, const std::string& vhost)
    : shard_(shard),
      vhost_(vhost),
      log_(std::make_shared<KeyedLog>(shard, vhost, kMqttRetainedQueue, kRetainedCacheBytes)) {}

// ---- the answers to publishers ----

std::function<void()> RetainedStore::in_next_turn(std::function<void()> then) {
  return [&shard = shard_, then = std::move(then)] { shard.run_later(then); };
}

void RetainedStore::put(const std::string& topic, const MessageRef& message,
                        std::function<void()> then) {
  put_will(topic, message, in_next_turn(std::move(then)));
}

void RetainedStore::put_will(const std::string& topic, const MessageRef& message,
                             std::function<void()> then) {
  puts_.push_back({std::move(then), shard_.uptime()});
  write(topic, message, [this, &waiting = puts_.back()] {
    waiting.marks = shard_.is_in_cluster() ? log_->marks() : 0;
    answer_puts();
  });
}

void RetainedStore::after_puts(std::function<void()> then) {
  if (shard_.is_ending()) return then();
  followers_.push_back({in_next_turn(std::move(then)), answered_puts_ + puts_.size()});
  answer_followers();
}

void RetainedStore::answer_puts() {
  while (!puts_.empty() && puts_.front().marks) {
    if (puts_.front().marks > heeded_marks_) return update_catalog();
    const std::function<void()> then = std::move(puts_.front().then);
    puts_.pop_front();
    ++answered_puts_;
    then();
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

void RetainedStore::write(const std::string& topic, const MessageRef& message,
                          std::function<void()> then) {
  if (!message || message->body().empty()) return log_->write({topic}, std::move(then));
  if (!has_room(topic, message->size())) {
    ++refused_;
    last_refused_ = topic;
    if (!log_->index().find(topic) && !coming_.contains(topic)) return then();
    return log_->write({topic}, std::move(then));  // The old message is out of date.
  }
  const StoredMessage stored(*message);
  const std::string value = std::string(stored.prefix()).append(stored.data());
  if (!log_->index().find(topic) && coming_.try_emplace(topic, value.size()).second)
    coming_bytes_ += value.size();
  log_->write({topic, {}, value}, [this, topic, then = std::move(then)] {
    if (const auto came = coming_.extract(topic)) coming_bytes_ -= came.mapped();
    then();
  });
}

bool RetainedStore::has_room(const std::string& topic, std::uint64_t size) const {
  const MqttConfig& config = shard_.config().mqtt;
  const KeyedIndex& index = log_->index();
  const KeyedIndex::Entry* old = index.find(topic);
  const bool is_new = !old && !coming_.contains(topic);
  return (!is_new || index.count() + coming_.size() < config.max_retained_messages) &&
         index.bytes() - (old ? old->size : 0) + coming_bytes_ + size <= config.max_retained_bytes;
}

void RetainedStore::tick() {
  constexpr std::uint64_t kBetweenWarnings = 10'000;  // Milliseconds.
  log_->tick();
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
  make_room();
}

// Expired messages are otherwise only hidden, so that a wrong clock destroys nothing.
void RetainedStore::make_room() {
  std::vector<std::string> expired;
  for (const auto& [topic, entry] : log_->index().entries()) {
    if (entry.message && !unexpired(entry.message)) expired.push_back(topic);
  }
  for (const std::string& topic : expired) {
    if (!is_full()) log_->write({topic}, [] {});
  }
}

// ---- searches ----

MessageRef RetainedStore::unexpired(const MessageRef& logged) const {
  const auto record = logged ? KeyedRecord::decode(*logged) : std::nullopt;
  if (!record || !record->value) return {};
  MessageRef message = StoredMessage::decode(*record->value, true);
  const std::uint64_t expires_at = message ? MqttTrailer::of(*message).expires_at : 0;
  return expires_at != 0 && expires_at <= shard_.wall_time() ? MessageRef() : message;
}

struct RetainedStore::Search {
  RetainedQuery query;
  std::function<void(std::optional<RetainedPage>)> then;
  RetainedPage page{};
  std::size_t bytes = 0;
  std::size_t steps = 4096;

  bool is_full() const {
    constexpr std::size_t kMostMessages = 100, kMostBytes = std::size_t{256} << 10;
    return steps == 0 || page.messages.size() == kMostMessages || bytes >= kMostBytes;
  }
  void add(const std::string& topic, MessageRef message) {
    --steps;
    if (!message) return;
    bytes += message->size();
    page.messages.push_back({topic, std::move(message)});
  }
};

void RetainedStore::find(RetainedQuery query, std::function<void(std::optional<RetainedPage>)> then,
                         bool follows_binding) {
  const LogReading reading{.leaves_mark = follows_binding,
                           .bytes = query.filter.size() + query.from.size()};
  const auto search = std::make_shared<Search>(Search{std::move(query), std::move(then)});
  log_->catch_up(
      [this, search](bool is_current) { is_current ? go_on(search) : search->then(std::nullopt); },
      reading);
}

void RetainedStore::go_on(const std::shared_ptr<Search>& search) {
  const KeyedIndex::Entries& entries = log_->index().entries();
  RetainedQuery& query = search->query;
  auto at = entries.lower_bound(query.from);
  for (; (at = find_match(entries, at, query.filter, search->steps)) != entries.end(); ++at) {
    const std::string& topic = at->first;
    const KeyedIndex::Entry& entry = at->second;
    if (search->is_full()) {
      search->page.next = topic;
      break;
    }
    const MessageRef known = entry.message ? entry.message : log_->find_fetched(entry.position);
    if (known || entry.is_tombstone) {
      search->add(topic, unexpired(known));
      continue;
    }
    query.from = topic + '\0';
    return log_->fetch(entry.position, [self = shared_from_this(), search, topic,
                                        position = entry.position](const MessageRef& logged) {
      const KeyedIndex::Entry* now = self->log_->index().find(topic);
      if (!logged && now && now->position == position) return search->then(std::nullopt);
      search->add(topic, self->unexpired(logged));
      self->go_on(search);
    });
  }
  search->then(std::move(search->page));
}

void RetainedStore::list(std::string parent,
                         std::function<void(std::optional<std::vector<RetainedBranch>>)> then) {
  log_->catch_up([this, parent = std::move(parent), then = std::move(then)](bool is_current) {
    then(is_current ? std::optional(branches_of(parent)) : std::nullopt);
  });
}

std::vector<RetainedBranch> RetainedStore::branches_of(const std::string& parent) const {
  const KeyedIndex::Entries& entries = log_->index().entries();
  std::map<std::string_view, RetainedBranch> branches;
  for (auto at = entries.lower_bound(parent); at != entries.end() && at->first.starts_with(parent);
       ++at) {
    const KeyedIndex::Entry& entry = at->second;
    if (entry.is_tombstone || (entry.message && !unexpired(entry.message))) continue;
    const std::string_view rest = std::string_view(at->first).substr(parent.size());
    const std::string_view level = rest.substr(0, rest.find('/'));
    RetainedBranch& branch = branches[level];
    branch.has_message = branch.has_message || level.size() == rest.size();
    ++branch.messages;
    branch.bytes += entry.size;
  }
  std::vector<RetainedBranch> list;
  for (auto& [level, branch] : branches) {
    branch.level = level;
    list.push_back(std::move(branch));
  }
  return list;
}

}  // namespace coney
