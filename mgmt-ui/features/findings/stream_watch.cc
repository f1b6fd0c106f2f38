#include "mgmt-ui/features/findings/stream_watch.h"

#include <algorithm>

#include "broker/model/arguments/max_age.h"
#include "mgmt-ui/features/findings/of_streams.h"
#include "mgmt-ui/views/stats/client_name.h"
#include "mgmt-ui/views/stats/statistics.h"

namespace coney::management::findings {
namespace {

constexpr std::uint64_t kTicksPerRound = 2, kTicksPerSearch = 60;

bool is_stream(const CatalogQueue& queue) {
  return queue.record->type == "stream";
}

std::optional<RetentionLimit> age_limit_of(const CatalogQueue& queue) {
  const std::optional<std::int64_t> limit = queue.settings->max_age;
  if (!limit) return std::nullopt;
  const amqp::Value* argument = queue.record->arguments.find("x-max-age");
  const std::string* text = argument ? argument->as_string() : nullptr;
  return RetentionLimit{static_cast<double>(*limit),
                        text && parse_max_age(*text) == std::chrono::milliseconds(*limit)};
}

std::optional<RetentionLimit> size_limit_of(const CatalogQueue& queue) {
  const std::optional<std::int64_t> limit = queue.settings->max_length_bytes;
  if (!limit) return std::nullopt;
  const amqp::Value* argument = queue.record->arguments.find("x-max-length-bytes");
  return RetentionLimit{static_cast<double>(*limit), argument && argument->as_integer() == limit};
}

double publish_rate_of(const QueueStats& stats, Millisecond now) {
  constexpr Second kPeriod = 60;
  if (!stats.history) return 0;
  const Second second = now / 1000;
  const std::uint64_t before = stats.history->at(second - std::min(second, kPeriod), kPublish);
  return static_cast<double>(stats.counts[kPublish] - std::min(before, stats.counts[kPublish])) /
         kPeriod;
}

}  // namespace

std::uint64_t StreamWatch::now() const {
  return services_.statistics().now();
}

const CatalogQueue* StreamWatch::find_queue(const Key& key) const {
  const Vhost* vhost = catalog_.find_vhost(key.first);
  const CatalogQueue* queue = vhost ? vhost->find_queue(key.second) : nullptr;
  return queue && is_stream(*queue) ? queue : nullptr;
}

// A stream that has been declared anew has nothing to do with its predecessor.
StreamWatch::Stream& StreamWatch::stream_of(const CatalogQueue& queue) {
  Stream& stream = streams_[{queue.record->vhost, queue.record->name}];
  if (stream.stored_id != queue.stored_id) stream = {.stored_id = queue.stored_id};
  return stream;
}

void StreamWatch::find_streams() {
  if (std::exchange(catalog_version_, catalog_.version()) == catalog_.version()) return;
  std::erase_if(streams_, [this](const auto& each) { return !find_queue(each.first); });
  for (const auto& [vhost_name, vhost] : catalog_.vhosts()) {
    for (const auto& [name, queue] : vhost->queues) {
      if (is_stream(*queue) && !is_hidden(*queue->record)) stream_of(*queue);
    }
  }
}

// ---- the statistics ----

void StreamWatch::tick() {
  if (++ticks_ % kTicksPerSearch == 0) note_first_offsets();
  if (ticks_ % kTicksPerRound == 0) note_subscriptions();
  for (const std::shared_ptr<Look>& look : std::vector(looks_)) {
    if (now() - look->began_at >= kLongestLook) end_look(look, true);
  }
  while (!waiters_.empty() && now() - waiters_.front().since >= kLongestLook) {
    const Then then = std::move(waiters_.front().then);
    waiters_.pop_front();
    then(false);
  }
}

void StreamWatch::note_first_offsets() {
  find_streams();
  for (auto& [key, stream] : streams_) {
    const CatalogQueue* queue = find_queue(key);
    const QueueStats* stats = queue ? services_.statistics().tables().find(queue->id) : nullptr;
    // A stream that is being restored reports no offsets yet.
    if (stats && stats->gauges.next_offset != 0)
      stream.memory.note_first_offset(now(), stats->gauges.first_offset);
  }
}

void StreamWatch::note_subscriptions() {
  const StatsTables& tables = services_.statistics().tables();
  if (!tables.has_seen_stream_clients()) return;
  const std::uint64_t at = now();
  for (const auto& [name, connection] : tables.connections()) {
    if (connection->stream) note_subscriptions_of(*connection, at);
  }
  for (auto& [key, stream] : streams_) stream.memory.end_round(at);
}

void StreamWatch::note_subscriptions_of(const ConnectionStats& client, std::uint64_t at) {
  const std::string_view given = client_name(*client.facts);
  for (const SubscriptionStats& each : client.stream->subscriptions) {
    const CatalogQueue* queue = find_queue({client.facts->vhost, each.stream});
    if (!queue) continue;
    const QueueStats* stats = services_.statistics().tables().find(queue->id);
    if (!stats) continue;
    const QueueGauges& gauges = stats->gauges;
    stream_of(*queue).memory.note(
        {at, gauges.first_offset, gauges.next_offset, gauges.message_bytes_ready}, client.id,
        given.empty() ? client.facts->name : given, each);
  }
}

WatchedStream StreamWatch::from_statistics(const CatalogQueue& queue) const {
  const QueueStats* stats = services_.statistics().tables().find(queue.id);
  if (!stats || !queue.settings) return {};
  const QueueGauges& gauges = stats->gauges;
  WatchedStream stream{.now = static_cast<double>(services_.wall_milliseconds()),
                       .max_age = age_limit_of(queue),
                       .max_bytes = size_limit_of(queue),
                       .first = gauges.first_offset,
                       .end = gauges.next_offset,
                       .bytes = static_cast<double>(gauges.message_bytes_ready),
                       .segments = gauges.segments,
                       .publish_rate = publish_rate_of(*stats, now())};
  if (gauges.first_timestamp != 0)
    stream.arrivals[stream.first] = static_cast<double>(gauges.first_timestamp);
  return stream;
}

// ---- looks ----

void StreamWatch::refresh(Wanted wanted, Then then) {
  find_streams();
  std::vector<std::pair<const Key, Stream>*> chosen;
  const bool may_call = services_.has_stream_calls();
  for (auto& each : streams_) {
    const CatalogQueue* queue = find_queue(each.first);
    const bool can_answer = may_call && queue && queue->id.valid();
    if (can_answer && (wanted == Wanted::kAll || is_near_retention(from_statistics(*queue)))) {
      chosen.push_back(&each);
    } else {
      each.second.findings.clear();
    }
  }
  const std::uint64_t at = now(), fresh_for = std::max(kFreshFor, kFreshForEach * chosen.size());
  for (auto* each : chosen) {
    Stream& stream = each->second;
    const bool is_fresh = stream.looked_at && at - *stream.looked_at < fresh_for;
    if (is_fresh || at < stream.rests_until || std::exchange(stream.is_due, true)) continue;
    due_.push_back(each->first);
  }
  waiters_.push_back({at, std::move(then)});
  go_on();
}

void StreamWatch::go_on() {
  if (std::exchange(is_going_on_, true)) return;
  while (!due_.empty() && looks_.size() < kMostLooks) {
    const Key key = std::move(due_.front());
    due_.pop_front();
    begin_look(key);
  }
  is_going_on_ = false;
  if (!looks_.empty()) return;
  for (const Waiter& waiter : std::exchange(waiters_, {})) waiter.then(true);
}

void StreamWatch::begin_look(const Key& key) {
  const CatalogQueue* queue = find_queue(key);
  const auto look = std::make_shared<Look>(Look{key, queue ? queue->id : QueueId{}, now()});
  looks_.push_back(look);
  ask(look, {InspectStream{}}, std::bind_front(&StreamWatch::take_offsets, this));
}

// The look ends with the last of its answers, or with the first failure.
void StreamWatch::ask(const std::shared_ptr<Look>& look, StreamCall call,
                      std::function<void(const std::shared_ptr<Look>&, const StreamAnswer&)> take) {
  if (!look->id.valid() || !services_.has_stream_calls()) return end_look(look, true);
  ++look->awaited;
  services_.ask(
      look->id, std::move(call),
      [this, weak = std::weak_ptr(look), take = std::move(take)](const QueueAnswer& answer) {
        const std::shared_ptr<Look> asked = weak.lock();
        if (!asked) return;
        if (!answer.stream) return end_look(asked, true);
        take(asked, *answer.stream);
        if (--asked->awaited == 0) end_look(asked, false);
      });
}

// The arrival of a message may take a read from the disk, and never changes, so it is kept.
void StreamWatch::take_offsets(const std::shared_ptr<Look>& look, const StreamAnswer& answer) {
  const CatalogQueue* queue = find_queue(look->key);
  if (!queue || queue->id != look->id) return end_look(look, true);
  const Stream& stream = stream_of(*queue);
  WatchedStream& seen = look->seen = from_statistics(*queue);
  std::tie(seen.vhost, seen.name) = look->key;
  seen.first = answer.extent.begin;
  seen.end = answer.extent.end;
  seen.offsets = answer.offsets;
  stream.memory.recall(now(), seen);
  std::vector<std::uint64_t> undated;
  for (const std::uint64_t offset : offsets_to_date(seen)) {
    if (const auto kept = stream.arrivals.find(offset); kept != stream.arrivals.end())
      seen.arrivals.insert(*kept);
    if (!seen.arrivals.contains(offset)) undated.push_back(offset);
  }
  for (const std::uint64_t offset : undated) {
    ask(look, {FindStart{{StreamStart::Kind::kOffset, offset}}},
        [offset](const std::shared_ptr<Look>& asked, const StreamAnswer& found) {
          if (found.time != 0) asked->seen.arrivals[offset] = static_cast<double>(found.time);
        });
  }
}

void StreamWatch::end_look(const std::shared_ptr<Look>& look, bool has_failed) {
  if (std::erase(looks_, look) == 0) return;
  if (const auto known = streams_.find(look->key); known != streams_.end()) {
    Stream& stream = known->second;
    stream.is_due = false;
    stream.findings.clear();
    stream.stored_lag.reset();
    if (has_failed) {
      stream.rests_until = now() + kPauseAfterFailure;
    } else {
      stream.looked_at = now();
      check_retention(look->seen, stream.findings);
      stream.stored_lag = largest_stored_lag(look->seen);
      stream.arrivals = std::move(look->seen.arrivals);
    }
  }
  go_on();
}

// ---- results ----

Findings StreamWatch::findings() const {
  Findings found;
  for (const auto& [key, stream] : streams_)
    found.insert(found.end(), stream.findings.begin(), stream.findings.end());
  return found;
}

std::optional<std::uint64_t> StreamWatch::largest_lag(const CatalogQueue& stream) const {
  const auto known = streams_.find({stream.record->vhost, stream.record->name});
  if (known == streams_.end()) return std::nullopt;
  return std::max(known->second.memory.largest_lag(), known->second.stored_lag);
}

}  // namespace coney::management::findings
