#include "broker/protocols/mqtt/state/keyed_log.h"

#include <algorithm>
#include <cassert>
#include <utility>

#include "broker/base/log/log.h"
#include "broker/client/submit.h"
#include "broker/protocols/mqtt/state/measured_wait.h"
#include "broker/shard/peer_links.h"
#include "broker/shard/server_context.h"
#include "broker/shard/shard_queues.h"
#include "broker/shard/shard_routes.h"

namespace coney {
namespace {

// A mark is a tombstone with one of these keys, which are no topics. The second is for a mark that
// begins an epoch of stamps, and does not count in marks().
constexpr std::string_view kMarkKey = "#", kClockMarkKey = "+";
// A tombstone with this key takes the place of a write that yields.
constexpr std::string_view kBlankKey = "++";
// The limit for the waiting writes, and that for the waiting readers.
constexpr std::uint64_t kMostWaitingBytes = std::uint64_t{32} << 20;
constexpr std::uint64_t kBytesPerRequest = 256;  // Besides those that its caller names.

std::vector<BrowsedMessage> messages_in(const BrowseSlice& slice) {
  std::uint64_t unreadable = 0;
  return slice.chunk ? messages_of(*slice.chunk, unreadable) : slice.messages;
}

// The record of its default exchange lives exactly as long as a vhost.
std::shared_ptr<const ExchangeRecord> identity_of_vhost(Shard& shard, const std::string& name) {
  const Vhost* vhost = shard.catalog().find_vhost(name);
  return vhost ? vhost->find_exchange("")->record : nullptr;
}

}  // namespace

KeyedLog::KeyedLog(Shard& shard, std::string vhost, std::string_view queue, KeyedIndex empty,
                   Observer observer, std::function<void()> on_reload)
    : shard_(shard),
      vhost_(std::move(vhost)),
      queue_name_(queue),
      observer_(std::move(observer)),
      on_reload_(std::move(on_reload)),
      vhost_identity_(identity_of_vhost(shard, vhost_)),
      index_(std::move(empty)) {}

bool KeyedLog::has_lost_vhost() const {
  return !vhost_identity_ || vhost_identity_ != identity_of_vhost(shard_, vhost_);
}

const CatalogQueue* KeyedLog::find_queue() const {
  const Vhost* vhost = shard_.catalog().find_vhost(vhost_);
  return vhost ? vhost->find_queue(queue_name_) : nullptr;
}

// Outside a cluster nobody else writes.
bool KeyedLog::is_current() const {
  const CatalogQueue* queue = find_queue();
  return !shard_.is_in_cluster() && is_loaded_ &&
         indexed_queue_ == (queue ? queue->stored_id : StoredQueueId{});
}

// A clock that is wrong may be corrected at any time.
bool KeyedLog::has_news() const {
  const CatalogQueue* queue = find_queue();
  if (!is_loaded_ || indexed_queue_ != (queue ? queue->stored_id : StoredQueueId{})) return true;
  return queue && shard_.is_in_cluster() &&
         (!pulse_ || has_failed_round_ || pulse_->changes != read_changes_ ||
          clock_difference() != 0);
}

std::int64_t KeyedLog::clock_difference() const {
  constexpr std::int64_t kUsual = 2000;
  if (!leaders_wall_clock_) return 0;
  const auto ahead =
      static_cast<std::int64_t>(*leaders_wall_clock_ + shard_.uptime() - shard_.wall_time());
  return std::abs(ahead) > kUsual ? ahead : 0;
}

bool KeyedLog::is_full() const {
  return write_bytes_ >= kMostWaitingBytes;
}

// ---- requests ----

void KeyedLog::catch_up(std::function<void(bool)> then, LogReading reading) {
  shard_.check_thread();
  if (writes_.empty() && is_current()) return then(true);
  if (reader_bytes_ >= kMostWaitingBytes) return then(false);
  reading.leaves_mark = reading.leaves_mark && shard_.is_in_cluster();
  reader_bytes_ += reading.bytes + kBytesPerRequest;
  readers_.push_back({std::move(then), reading});
  readers_create_ = readers_create_ || reading.creates;
  writes_before_readers_ = writes_.size() - (round_ ? round_->writes : 0);
  begin_round();
}

void KeyedLog::write(const KeyedRecord& record, std::function<void()> then) {
  add({record.encode(), [then = std::move(then)](bool /*has_won*/) { then(); }});
}

void KeyedLog::remove_as_known(std::string_view topic) {
  const KeyedIndex::Entry* known = index_.find(topic);
  if (known)
    add({KeyedRecord{topic}.encode(may_stamp() ? std::optional(known->version) : std::nullopt),
         [](bool /*has_won*/) {}});
}

// Older nodes would choose other winners.
bool KeyedLog::may_stamp() const {
  return versions_of(shard_.server().cluster.links).all_have(link_version::kEpochs);
}

void KeyedLog::add(Write write) {
  shard_.check_thread();
  write.bytes = write.message->body().size() + kBytesPerRequest;
  set_write_bytes(write_bytes_ + write.bytes);
  writes_.push_back(std::move(write));
  begin_round();
}

void KeyedLog::write_newest(const KeyedRecord& record, std::function<void(bool)> then,
                            Arrival came_at) {
  const auto [uptime, waited] =
      came_at ? measure_wait(shard_, *came_at) : MeasuredWait{shard_.uptime()};
  add({record.encode(), std::move(then), shard_.is_in_cluster() && may_stamp(),
       order_.begin(uptime, waited, is_loaded_)});
}

void KeyedLog::set_write_bytes(std::uint64_t bytes) {
  write_bytes_ = bytes;
  const bool holds_back = is_full() || (pulse_ && pulse_->has_disk_alarm);
  if (*is_full_ != holds_back) *is_full_ = holds_back;
}

void KeyedLog::answer(const std::vector<Reader>& readers, bool has_read, bool has_marked) {
  for (const auto& [then, reading] : readers) {
    reader_bytes_ -= reading.bytes + kBytesPerRequest;
    then(has_read && (has_marked || !reading.leaves_mark));
  }
}

void KeyedLog::write_transient(const KeyedRecord& record, std::function<void()> then) {
  const KeyedIndex::Entry* known = index_.find(record.key);
  if (!is_current() || (known && known->position != KeyedIndex::kNotLogged))
    return write(record, std::move(then));
  apply({.place = {0, KeyedIndex::kNotLogged}, .message = record.encode()});
  then();
}

void KeyedLog::fetch(QueuePosition position, std::function<void(MessageRef)> then) {
  const CatalogQueue* queue = find_queue();
  if (!queue || !queue->id.valid()) return then({});
  const auto take = [alive = weak_from_this(), position,
                     then = std::move(then)](const BrowseSlice& slice) {
    const auto self = alive.lock();
    if (!self) return;
    constexpr std::size_t kMostFetched = 4;
    if (self->fetched_.size() == kMostFetched) self->fetched_.erase(self->fetched_.begin());
    self->fetched_.push_back(messages_in(slice));
    then(self->find_fetched(position));
  };
  shard_.post(queue->id.shard, BrowseMail{queue->id,
                                          {.from = MessagePlace{0, position}, .most = 1},
                                          shard_.back_here<BrowseSlice>(take)});
}

MessageRef KeyedLog::find_fetched(QueuePosition position) const {
  for (const std::vector<BrowsedMessage>& chunk : fetched_) {
    const auto found = std::ranges::lower_bound(
        chunk, position, {}, [](const BrowsedMessage& each) { return each.place.position; });
    if (found != chunk.end() && found->place.position == position) return found->message;
  }
  return {};
}

void KeyedLog::tick() {
  constexpr std::uint64_t kPatience = 8000;  // Milliseconds; a login waits a little longer.
  has_failed_write_ = false;
  fetched_.clear();
  order_.tick(shard_.uptime());
  const CatalogQueue* queue = find_queue();
  if (round_ && round_->queue.valid() && (!queue || queue->id != round_->queue)) end_round(false);
  if (round_ && shard_.uptime() > round_->began_at + kPatience) {
    std::ranges::move(std::exchange(round_->readers, {}), std::back_inserter(readers_));
    answer(std::exchange(readers_, {}), false, false);
  }
  if (!round_ && (!writes_.empty() || has_news())) catch_up([](bool) {});
  set_write_bytes(write_bytes_);
  collect_garbage();
}

// ---- a round ----

template <typename Answer>
std::function<void(Answer)> KeyedLog::in_this_round(void (KeyedLog::*step)(const Answer&)) {
  return shard_.back_here<Answer>(
      [self = weak_from_this(), round = std::weak_ptr(round_), step](const Answer& answer) {
        const auto log = self.lock();
        if (log && log->round_ && log->round_ == round.lock()) ((*log).*step)(answer);
      });
}

// A reader also waits for this node's earlier writes, unless these cannot be stored.
void KeyedLog::begin_round() {
  constexpr std::size_t kMostWrites = 4096, kMostBytes = std::size_t{4} << 20;
  const std::size_t writable = has_failed_write_ ? 0 : writes_.size();
  if (round_ || (readers_.empty() && writable == 0)) return;
  round_ = std::make_shared<Round>(Round{.began_at = shard_.uptime()});
  for (std::size_t bytes = 0; round_->writes != std::min(writable, kMostWrites) &&
                              bytes < kMostBytes && !writes_[round_->writes].needs_stamp;)
    bytes += writes_[round_->writes++].message->size();
  round_->waiting = writable - round_->writes;
  const bool has_earlier_writes = round_->writes < std::min(writable, writes_before_readers_);
  if (!has_earlier_writes) round_->readers = std::exchange(readers_, {});
  const auto leaves_mark = [](const Reader& each) { return each.reading.leaves_mark; };
  round_->clock_source = clock_.source();
  round_->marks_clock = round_->waiting != 0 && writes_[round_->writes].needs_stamp &&
                        marked_source_ != clock_.source();
  round_->marks_for_readers = std::ranges::any_of(round_->readers, leaves_mark);
  writes_before_readers_ -= std::min(writes_before_readers_, round_->writes);
  round_->creates = std::exchange(readers_create_, false) || writable != 0;
  use_queue();
}

void KeyedLog::use_queue() {
  if (has_lost_vhost()) return end_round(false);
  const CatalogQueue* queue = find_queue();
  if (const StoredQueueId id = queue ? queue->stored_id : StoredQueueId{}; id != indexed_queue_) {
    indexed_queue_ = id;
    pulse_.reset();
    is_loaded_ = false;
  }
  if (!queue && round_->creates) {
    QueueRecord record{vhost_, std::string(queue_name_), "quorum", true};
    record.arguments.set("x-queue-type", amqp::Value::text(record.type));
    return submit(shard_, PermittedCommand::state_queue({std::move(record), shard_.id(), {}}),
                  in_this_round(&KeyedLog::on_declared));
  }
  if (!queue) {
    if (!is_loaded_) replace_index(index_.empty_copy());
    return end_round(true);
  }
  if (!queue->id.valid()) return end_round(false);
  round_->queue = queue->id;
  if (!pulse_ && !queue->members.empty() && !std::exchange(round_->has_asked_for_pulse, true))
    return ask_for_pulse();
  if (pulse_) read_changes_ = pulse_->changes;
  round_->end_before = is_loaded_ ? index_.end() : 0;
  if (round_->messages() == 0) return count();
  std::vector<MessageRef> messages;
  for (std::size_t n = 0; n != round_->writes; ++n) messages.push_back(writes_[n].message);
  if (round_->marks_clock) messages.push_back(KeyedRecord{kClockMarkKey}.encode());
  if (round_->marks_for_readers) messages.push_back(KeyedRecord{kMarkKey}.encode());
  shard_.publish_to(queue->id, std::move(messages), in_this_round(&KeyedLog::on_published));
}

void KeyedLog::ask_for_pulse() {
  Shard* const home = shard_.server().shards.at(static_cast<std::size_t>(round_->queue.shard));
  home->deliver_task([home, id = round_->queue, then = in_this_round(&KeyedLog::on_pulse)] {
    Queue* const queue = home->queues().find(id);
    then(queue ? queue->pulse() : nullptr);
  });
}

// A queue that is about to be replicated has no pulse yet.
void KeyedLog::on_pulse(const std::shared_ptr<const QueuePulse>& pulse) {
  pulse_ = pulse;
  read_history_ = pulse ? pulse->history.load() : 0;
  use_queue();
}

void KeyedLog::on_declared(const TopologyAnswer& /*answer*/) {
  if (find_queue()) return use_queue();
  has_failed_write_ = round_->writes != 0;
  end_round(false);
}

// A confirm shows that the leader has committed all earlier messages. So does a count.
void KeyedLog::on_published(const PublishAnswer& answer) {
  if (answer.taken == round_->messages()) return read();
  has_failed_write_ = round_->has_failed_mark = true;
  round_->waiting += std::exchange(round_->writes, 0);
  round_->marks_clock = round_->marks_for_readers = false;
  count();
}

void KeyedLog::count() {
  shard_.routes().tell(round_->queue, CountCall{}, {.then = in_this_round(&KeyedLog::on_counted)});
}

void KeyedLog::on_counted(const QueueAnswer& answer) {
  if (answer.status != QueueStatus::kOk) return end_round(false);
  // A queue that has lost its majority may go on without messages.
  const bool may_have_lost = answer.messages == 0 && index_.end() != 0;
  is_loaded_ = is_loaded_ && !may_have_lost;
  read();
}

// The whole queue is read backwards. Forwards, a value could be read whose tombstone is removed
// before the reader gets there.
void KeyedLog::read() {
  if (is_loaded_) return browse(MessagePlace{0, index_.end()});
  round_->rebuilt = std::make_unique<KeyedIndex>(index_.empty_copy());
  browse(std::nullopt);
}

void KeyedLog::browse(std::optional<MessagePlace> from) {
  round_->browsed_at = shard_.uptime();
  shard_.post(round_->queue.shard,
              BrowseMail{round_->queue,
                         {.backward = round_->rebuilt != nullptr, .from = from},
                         in_this_round(&KeyedLog::on_slice)});
}

void KeyedLog::on_slice(const BrowseSlice& slice) {
  if (slice.gone || (slice.failed && !slice.is_damaged)) return end_round(false);
  if (pulse_ && read_history_ != pulse_->history) {
    read_history_ = pulse_->history;
    is_loaded_ = false;
    return read();
  }
  if (slice.time != 0) leaders_wall_clock_ = slice.time - shard_.uptime();
  if (slice.steady_time != 0)
    clock_.note(slice.steady_origin, slice.steady_time, round_->browsed_at, shard_.uptime());
  if (slice.steady_time == 0 && shard_.is_in_cluster()) clock_.note_silence();
  if (slice.is_damaged) {
    log::error(log::Category::kStorage, "{} messages of queue '{}' in vhost '{}' are damaged",
               slice.in_chunk, queue_name_, vhost_);
  }
  for (const BrowsedMessage& browsed : messages_in(slice)) {
    if (round_->rebuilt) {
      round_->rebuilt->apply(browsed.place.position, browsed.message, shard_.uptime());
    } else if (!apply(browsed)) {
      is_loaded_ = false;
      return read();
    }
  }
  if (slice.next) return browse(slice.next);
  if (round_->rebuilt) {
    replace_index(std::move(*round_->rebuilt));
  } else if (index_.end() < round_->end_before + round_->messages()) {
    is_loaded_ =
        false;  // The queue has lost its last messages, and has used their positions again.
    return read();
  }
  end_round(true);
}

// Returns false if messages in front of this one have been missed.
bool KeyedLog::apply(const BrowsedMessage& browsed) {
  const QueuePosition position = browsed.place.position;
  if (position != KeyedIndex::kNotLogged && index_.end() != 0 && position != index_.end())
    return false;
  const bool is_first = index_.end() == 0;
  const auto replaced = index_.apply(position, browsed.message, shard_.uptime());
  if (is_first || (replaced && replaced->key == kMarkKey)) ++marks_;
  if (replaced && replaced->key == kClockMarkKey) order_.note_mark(position);
  if (replaced && observer_) {
    observer_(replaced->key, replaced->before ? &*replaced->before : nullptr,
              index_.find(replaced->key));
  }
  return true;
}

void KeyedLog::replace_index(KeyedIndex rebuilt) {
  rebuilt.sort_garbage();
  for (const auto& [key, entry] : index_.entries()) {
    const auto logged = rebuilt.entries().find(key);
    if (entry.position == KeyedIndex::kNotLogged &&
        (logged == rebuilt.entries().end() || logged->second.version < entry.version))
      rebuilt.apply(entry.position, entry.message, shard_.uptime());
  }
  const KeyedIndex old = std::exchange(index_, std::move(rebuilt));
  is_loaded_ = true;
  first_live_epoch_ = index_.next_epoch();
  loaded_at_ = shard_.uptime();
  order_.note_reading(loaded_at_, old.end() == 0);
  if (const auto mark = index_.entries().find(kClockMarkKey); mark != index_.entries().end())
    order_.note_mark(mark->second.position);
  marked_source_.reset();  // The last mark may have been removed before this node has read it.
  ++rebuilds_;
  ++marks_;
  fetched_.clear();
  if (!observer_) return;
  for (const auto& [key, entry] : old.entries()) {
    if (!entry.is_tombstone && !index_.find(key)) observer_(key, &entry, nullptr);
  }
  for (const auto& [key, entry] : index_.entries()) {
    if (!entry.is_tombstone) observer_(key, old.find(key), &entry);
  }
  if (on_reload_) on_reload_();
}

void KeyedLog::stamp_writes(Round& round) {
  const std::size_t before_reading = round.writes + round.waiting;
  if (round.marks_clock) marked_source_ = round.clock_source;
  if (std::exchange(stamped_epoch_, order_.epoch()) != order_.epoch()) take_stamps_back(round);
  if (marked_source_ != clock_.source()) return;
  for (std::size_t n = round.writes; n != before_reading; ++n) {
    Write& write = writes_[n];
    if (!std::exchange(write.needs_stamp, false)) continue;
    const KeyedRecord record = KeyedRecord::decode(*write.message).value();
    const std::optional<KeyVersion> stamp = order_.stamp(write.order, record.key, shard_.uptime());
    write.message = stamp ? record.encode(stamp) : KeyedRecord{kBlankKey}.encode();
  }
}

// An earlier write of another node may be on its way with a stamp of the new epoch. So this node's
// writes are not answered until they are stored with such a stamp too.
void KeyedLog::take_stamps_back(Round& round) {
  const std::size_t stored = round.writes;
  for (std::size_t n = 0; n != writes_.size(); ++n) {
    if (!writes_[n].order.stamp) continue;
    writes_[n].needs_stamp = true;
    if (n < stored && KeyedRecord::decode(*writes_[n].message)->value)
      writes_[n].order.has_stored_value = true;
    round.writes = std::min(round.writes, n);
  }
  if (!readers_.empty()) writes_before_readers_ += stored - round.writes;
}

// A write that was not read back is repeated, and what has replaced it hides it again.
void KeyedLog::end_round(bool has_read) {
  const auto keep = shared_from_this();
  const std::shared_ptr<Round> round = round_;
  has_failed_write_ = has_failed_write_ || (!has_read && round->writes + round->waiting != 0);
  has_failed_round_ = !has_read;
  if (has_read) stamp_writes(*round);
  // What the callers ask for now goes into one round.
  for (round->writes = has_read ? round->writes : 0; round->writes != 0;) {
    --round->writes;
    const Write write = std::move(writes_.front());
    set_write_bytes(write_bytes_ - write.bytes);
    writes_.pop_front();
    write.then(!write.order.is_overtaken);
  }
  answer(std::exchange(round->readers, {}), has_read, !round->has_failed_mark);
  round_.reset();
  begin_round();
}

// ---- garbage ----

// Each node removes all garbage in the order in which it arose, so no node depends on another one.
void KeyedLog::collect_garbage() {
  constexpr std::size_t kMostAtOnce = 4096;
  constexpr std::uint64_t kMostKeptBytes = std::uint64_t{16} << 20;
  if (keeps_garbage_ && index_.garbage_bytes() < kMostKeptBytes) return;
  const CatalogQueue* queue = find_queue();
  if (is_collecting_ || !is_loaded_ || !queue || queue->stored_id != indexed_queue_ ||
      !queue->id.valid() || shard_.uptime() < kKeptFor)
    return;
  std::vector<ReadyMessage> due = index_.due_garbage(shard_.uptime() - kKeptFor, kMostAtOnce);
  if (due.empty()) return;
  is_collecting_ = true;
  const auto removed = [self = weak_from_this(), rebuilds = rebuilds_,
                        count = due.size()](const QueueAnswer& answer) {
    const auto log = self.lock();
    if (!log) return;
    log->is_collecting_ = false;
    if (answer.status != QueueStatus::kOk || log->rebuilds_ != rebuilds) return;
    log->index_.forget_garbage(count);
    if (count == kMostAtOnce) log->collect_garbage();
  };
  shard_.routes().tell(queue->id, RemoveCall{0, std::move(due)},
                       {.then = shard_.back_here<QueueAnswer>(removed)});
}

}  // namespace coney
