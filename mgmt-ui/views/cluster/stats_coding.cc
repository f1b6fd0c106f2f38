#include "mgmt-ui/views/cluster/stats_coding.h"

#include <tuple>

#include "broker/queue/wire/peer_parts.h"

namespace coney::management {
namespace {

// ---- one list of fields for both encoding and decoding ----
// A new field has to be the last of its whole event. Older nodes then ignore it, and their events
// leave it at its default.

auto parts_of(Part<QueueRecord> auto& one) {
  return std::tie(one.vhost, one.name, one.type);
}
auto parts_of(Part<ExchangeRecord> auto& one) {
  return std::tie(one.vhost, one.name);
}
auto parts_of(Part<PeerIdentity> auto& one) {
  return std::tie(one.protocol, one.key_exchange, one.cipher, one.hash, one.has_certificate,
                  one.subject, one.issuer, one.validity, one.serial_number);
}
auto parts_of(Part<ConnectionFacts> auto& one) {
  return std::tie(one.name, one.user, one.vhost, one.auth_mechanism, one.host, one.peer_host,
                  one.port, one.peer_port, one.channel_max, one.timeout, one.frame_max,
                  one.connected_at, one.client_properties, one.tls, one.protocol, one.is_websocket,
                  one.session_id, one.container_id);
}
auto parts_of(Part<ConsumerFacts> auto& one) {
  return std::tie(one.tag, one.queue, one.queue_name, one.vhost, one.arguments, one.prefetch_count,
                  one.ack_required, one.exclusive, one.timeout);
}
auto parts_of(Part<ConnectionCounters> auto& one) {
  return std::tie(one.recv_oct, one.recv_cnt, one.send_oct, one.send_cnt);
}
auto parts_of(Part<ChannelId> auto& one) {
  return std::tie(one.connection, one.number);
}
auto parts_of(Part<ChannelCounters> auto& one) {
  return std::tie(one.publish, one.confirm, one.return_unroutable, one.drop_unroutable,
                  one.deliveries);
}
auto parts_of(Part<ChannelGauges> auto& one) {
  return std::tie(one.messages_unacknowledged, one.messages_unconfirmed, one.messages_uncommitted,
                  one.acks_uncommitted, one.consumers, one.prefetch_count,
                  one.global_prefetch_count, one.confirm, one.transactional, one.closing);
}
auto parts_of(Part<LinkState> auto& one) {
  return std::tie(one.handle, one.name, one.address, one.queue, one.filters, one.settle_mode,
                  one.delivery_count, one.credit, one.max_message_size, one.unconfirmed,
                  one.consumer, one.has_timed_out);
}
auto parts_of(Part<SessionState> auto& one) {
  return std::tie(one.channel_number, one.handle_max, one.next_incoming_id, one.incoming_window,
                  one.next_outgoing_id, one.remote_incoming_window, one.remote_outgoing_window,
                  one.outgoing_unsettled, one.incoming, one.outgoing);
}
auto parts_of(Part<StreamPublisherState> auto& one) {
  return std::tie(one.id, one.reference, one.stream, one.published, one.confirmed, one.errored);
}
auto parts_of(Part<std::pair<std::string, std::string>> auto& one) {
  return std::tie(one.first, one.second);
}
auto parts_of(Part<StreamSubscriptionState> auto& one) {
  return std::tie(one.id, one.stream, one.properties, one.consumer, one.credits, one.consumed,
                  one.offset, one.next, one.lag, one.activity);
}
auto parts_of(Part<PublishTraffic> auto& one) {
  return std::tie(one.exchange, one.queue, one.messages);
}
auto parts_of(Part<DeliveryTraffic> auto& one) {
  return std::tie(one.queue, one.counters);
}
auto parts_of(Part<Unroutable> auto& one) {
  return std::tie(one.exchange, one.routing_key, one.returned, one.dropped);
}
auto parts_of(Part<ChurnCounters> auto& one) {
  return std::tie(one.queue_declared, one.queue_created, one.queue_deleted);
}
auto parts_of(Part<LatencyHistogram> auto& one) {
  return std::tie(one.counts, one.microseconds);
}
auto parts_of(Part<ShardCounters::Sizes> auto& one) {
  return std::tie(one.counts, one.bytes);
}
auto parts_of(Part<ShardCounters> auto& one) {
  return std::tie(one.consumer_timeouts, one.message_sizes, one.message_bytes, one.time_in_queue,
                  one.confirm_latency, one.dead_lettered);
}

auto parts_of(Part<QueueUpdate> auto& one) {
  return std::tie(one.id, one.record, one.counters, one.gauges);
}
auto parts_of(Part<QueueGone> auto& one) {
  return std::tie(one.id, one.record, one.counters);
}
auto parts_of(Part<ExchangeUpdate> auto& one) {
  return std::tie(one.record, one.publish_in, one.publish_out);
}
auto parts_of(Part<ConnectionOpened> auto& one) {
  return std::tie(one.id, one.facts);
}
auto parts_of(Part<ConnectionUpdate> auto& one) {
  return std::tie(one.id, one.counters, one.state, one.channels, one.send_pend);
}
auto parts_of(Part<ConnectionClosed> auto& one) {
  return std::tie(one.id, one.counters);
}
auto parts_of(Part<ChannelOpened> auto& one) {
  return std::tie(one.id);
}
auto parts_of(Part<ChannelUpdate> auto& one) {
  return std::tie(one.id, one.counters, one.gauges, one.counters.routed);
}
auto parts_of(Part<ChannelClosed> auto& one) {
  return std::tie(one.id, one.counters, one.counters.routed);
}
auto parts_of(Part<TrafficUpdate> auto& one) {
  return std::tie(one.id, one.publishes, one.deliveries);
}
auto parts_of(Part<UnroutableUpdate> auto& one) {
  return std::tie(one.id, one.messages);
}
auto parts_of(Part<ConsumerOpened> auto& one) {
  return std::tie(one.key, one.facts);
}
auto parts_of(Part<ConsumerClosed> auto& one) {
  return std::tie(one.key);
}
auto parts_of(Part<ShardUpdate> auto& one) {
  return std::tie(one.id, one.churn, one.counters, one.disk_writes, one.disk_reads,
                  one.counters.version_sizes, one.counters.amqp10_sizes,
                  one.counters.stream_errors);
}
// A node before link_version::kAmqp10 skips this event by its length. It can meet one only after
// a downgrade, because clients of AMQP 1.0 are refused while there is such a node.
auto parts_of(Part<SessionUpdate> auto& one) {
  return std::tie(one.id, one.state);
}
// The same holds for this event before link_version::kStreams.
auto parts_of(Part<StreamClientUpdate> auto& one) {
  return std::tie(one.id, one.state.publishers, one.state.subscriptions);
}

template <typename T>
concept Listed = requires(T& one) { parts_of(one); };

struct EventWriter {
  PeerWriter fields;
  const ReplicatedIds& ids;

  template <typename T>
  void write(const T& value) {
    if constexpr (Listed<T>) {
      std::apply([this](const auto&... part) { (this->write(part), ...); }, parts_of(value));
    } else {
      fields(value);
    }
  }
  template <typename T>
  void write(const std::shared_ptr<const T>& shared) {
    shared ? write(*shared) : write(T{});
  }
  template <typename T>
  void write(const std::optional<T>& value) {
    fields(value.has_value());
    if (value) write(*value);
  }
  template <typename T>
  void write(const std::vector<T>& list) {
    fields(list.size());
    for (const T& each : list) write(each);
  }
  template <typename T, std::size_t kSize>
  void write(const std::array<T, kSize>& list) {
    for (const T& each : list) write(each);
  }
  void write(const std::shared_ptr<const PeerIdentity>& tls) {
    fields(tls != nullptr);
    if (tls) write(*tls);
  }
  void write(const amqp::Table& table) {
    std::string bytes;
    amqp::encode_table(bytes, table);
    fields(bytes.substr(sizeof(std::uint32_t)));
  }
  void write(ShardId shard) { fields(ConnectionId{shard, 0, 1}); }
  void write(QueueId queue) {
    const auto stored = ids.stored.find(queue);
    fields(queue);
    fields(stored == ids.stored.end() ? StoredQueueId{} : stored->second);
  }
};

struct EventReader {
  PeerReader fields;
  const ReplicatedIds& ids;

  template <typename T>
  void read(T& value) {
    if constexpr (Listed<T>) {
      std::apply([this](auto&... part) { (this->read(part), ...); }, parts_of(value));
    } else {
      fields(value);
    }
  }
  template <typename T>
  void read(std::shared_ptr<const T>& shared) {
    auto made = std::make_shared<T>();
    read(*made);
    shared = std::move(made);
  }
  template <typename T>
  void read(std::optional<T>& value) {
    bool is_there = false;
    fields(is_there);
    if (is_there) read(value.emplace());
  }
  template <typename T>
  void read(std::vector<T>& list) {
    std::size_t count = 0;
    for (fields(count); count != 0 && fields.ok() && !fields.at_end(); --count)
      read(list.emplace_back());
  }
  template <typename T, std::size_t kSize>
  void read(std::array<T, kSize>& list) {
    for (T& each : list) read(each);
  }
  void read(std::shared_ptr<const PeerIdentity>& tls) {
    std::optional<PeerIdentity> told;
    read(told);
    if (told) tls = std::make_shared<PeerIdentity>(std::move(*told));
  }
  // The protocol of a newer node would be no index of the tables of names.
  void read(ClientProtocol& protocol) {
    fields(protocol);
    if (protocol > ClientProtocol::kStream) protocol = ClientProtocol::kAmqp091;
  }
  void read(amqp::Table& table) {
    std::string bytes;
    fields(bytes);
    if (auto decoded = amqp::decode_table(bytes)) table = std::move(*decoded);
  }
  void read(ShardId& shard) {
    ConnectionId id;
    fields(id);
    shard = id.shard;
  }
  void read(QueueId& queue) {
    StoredQueueId stored{};
    fields(queue);
    fields(stored);
    if (const auto local = ids.local.find(stored); local != ids.local.end()) queue = local->second;
  }

  template <typename Event>
  bool read_as(StatsEvent& event) {
    if constexpr (Listed<Event>) read(event.emplace<Event>());
    return Listed<Event> && fields.ok();
  }
  template <typename... Event>
  bool read_event(std::variant<Event...>& event) {
    std::size_t kind = 0, n = 0;
    fields(kind);
    return ((n++ == kind && read_as<Event>(event)) || ...);
  }
};

}  // namespace

std::string encode_event(const StatsEvent& event, NodeNumber self, const ReplicatedIds& ids) {
  EventWriter writer{PeerWriter(self), ids};
  std::visit(
      [&]<typename Event>(const Event& each) {
        if constexpr (Listed<Event>) {
          writer.write(event.index());
          writer.write(each);
          writer.write(writer.fields.take());
        }
      },
      event);
  return writer.fields.take();
}

std::vector<StatsEvent> decode_events(std::string_view bytes, NodeNumber self,
                                      const ReplicatedIds& ids) {
  std::vector<StatsEvent> events;
  for (encoding::Cursor list(bytes); list.ok() && list.left() != 0;) {
    EventReader reader{PeerReader(list.bytes(list.varint()), self), ids};
    if (!reader.read_event(events.emplace_back()) || !list.ok()) events.pop_back();
  }
  return events;
}

}  // namespace coney::management
