#include "mgmt-ui/views/cluster/shared_statistics.h"

#include <limits>

#include "persistence/fields.h"

namespace coney::management {

struct SharedStatistics::Keeping {
  SharedStatistics& in;
  const std::string& bytes;

  void operator()(const QueueUpdate& event) { in.queues_[event.id] = bytes; }
  void operator()(const QueueGone& event) { in.queues_.erase(event.id); }
  void operator()(const ShardUpdate& event) { in.shards_[event.id] = bytes; }
  void operator()(const ConnectionOpened& event) { in.clients_[{event.id}].opened = bytes; }
  void operator()(const ConnectionUpdate& event) { update({event.id}); }
  void operator()(const StreamClientUpdate& event) { update({event.id}, &Told::session); }
  void operator()(const ConnectionClosed& event) {
    close(event.id, 0, std::numeric_limits<ChannelNumber>::max());
  }
  void operator()(const ChannelOpened& event) { open({event.id.connection, event.id.number}); }
  void operator()(const ChannelUpdate& event) { update({event.id.connection, event.id.number}); }
  void operator()(const SessionUpdate& event) {
    update({event.id.connection, event.id.number}, &Told::session);
  }
  void operator()(const ChannelClosed& event) {
    close(event.id.connection, event.id.number, event.id.number);
  }
  void operator()(const ConsumerOpened& event) { open(event.key); }
  void operator()(const ConsumerClosed& event) { in.clients_.erase(event.key); }
  // The other events describe activity since the last report, and are not part of a snapshot.
  void operator()(const auto&) {}

  void open(const ConsumerKey& key) {
    if (in.clients_.contains({key.connection})) in.clients_[key] = {.opened = bytes};
  }
  void update(const ConsumerKey& key, std::string Told::* part = &Told::update) {
    if (const auto found = in.clients_.find(key); found != in.clients_.end())
      found->second.*part = bytes;
  }
  void close(ConnectionId connection, ChannelNumber first, ChannelNumber last) {
    constexpr auto kLast = std::numeric_limits<ConsumerNumber>::max();
    in.clients_.erase(in.clients_.lower_bound({connection, first}),
                      in.clients_.upper_bound({connection, last, kLast}));
  }
};

std::string SharedStatistics::news_of(std::span<const StatsEvent> events) {
  std::string news;
  for (const StatsEvent& event : events) news += news_of(event);
  return news;
}

// Replicated queues are not shared, because every node gets their statistics from its own shards.
std::string SharedStatistics::news_of(const StatsEvent& event) {
  const auto* update = std::get_if<QueueUpdate>(&event);
  if (update && update->replicated != StoredQueueId{}) {
    std::string news;
    if (queues_.contains(update->id)) news = news_of(QueueGone{update->id, update->record, {}});
    has_new_replicated_ |= replicated_.stored.emplace(update->id, update->replicated).second;
    replicated_.local[update->replicated] = update->id;
    return news;
  }
  if (const auto* gone = std::get_if<QueueGone>(&event)) {
    if (const auto known = replicated_.stored.extract(gone->id)) {
      replicated_.local.erase(known.mapped());
      return {};
    }
  }
  std::string bytes = encode_event(event, self_, replicated_);
  std::visit(Keeping{*this, bytes}, event);
  return bytes;
}

std::vector<std::string> SharedStatistics::state() const {
  constexpr std::size_t kPart = std::size_t{64} << 10;
  std::vector<std::string> parts(1);
  const auto add = [&parts](const std::string& bytes) {
    (parts.back().size() < kPart ? parts.back() : parts.emplace_back()) += bytes;
  };
  for (const auto& [id, told] : shards_) add(told);
  for (const auto& [id, told] : queues_) add(told);
  for (const auto& [key, told] : clients_) add(told.opened + told.update + told.session);
  return parts;
}

std::string SharedStatistics::sums() const {
  std::string bytes;
  FieldWriter fields(bytes);
  for (const auto& [vhost, totals] : statistics_.tables().client_sums()) {
    fields(vhost);
    fields(std::uint64_t{kVhostColumns});
    for (const std::uint64_t total : std::span(totals).first(kVhostColumns)) fields(total);
  }
  return bytes;
}

// A newer version may have more columns.
void SharedStatistics::take_sums(NodeNumber node, std::string_view bytes) {
  StatsTables::ClientSums sums;
  FieldReader fields(bytes);
  while (fields.ok() && fields.left() != 0) {
    std::string vhost;
    std::uint64_t columns = 0;
    fields(vhost);
    fields(columns);
    if (columns == 0) return;
    Totals& totals = sums[vhost];
    for (std::uint64_t column = 0, total = 0; column != columns && fields.ok(); ++column) {
      // FieldReader would treat a missing field as an optional one, and not fail.
      if (fields.left() == 0) return;
      fields(total);
      if (column < kVhostColumns) totals[column] = total;
    }
  }
  if (fields.ok()) statistics_.tables().catch_up(node, sums);
}

// The event for a consumer may arrive before the event for its queue.
std::vector<StatsEvent> SharedStatistics::decode(std::string_view bytes) const {
  std::vector<StatsEvent> events = decode_events(bytes, self_, replicated_);
  for (StatsEvent& event : events) {
    if (auto* consumer = std::get_if<ConsumerOpened>(&event)) {
      consumer->facts = with_present_queue(consumer->facts, catalog_);
    }
  }
  return events;
}

void SharedStatistics::take_news(std::string_view bytes) {
  statistics_.tables().apply(decode(bytes), statistics_.now());
}

void SharedStatistics::take_state(std::string_view part) {
  statistics_.tables().catch_up(decode(part), statistics_.now());
}

void SharedStatistics::tick() {
  if (std::exchange(has_new_replicated_, false))
    statistics_.tables().find_queues_of_consumers(catalog_);
}

}  // namespace coney::management
