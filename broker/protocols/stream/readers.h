#pragma once
// The subscriptions of one connection. Each is a consumer of its stream, which counts it and tells
// it its turn in a group, and has a StreamFeed for the messages. Used on the connection's shard.

#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <vector>

#include "broker/client/consumers.h"
#include "broker/protocols/stream/group_turn.h"
#include "broker/protocols/stream/stored_offsets.h"
#include "broker/protocols/stream/stream_feed.h"
#include "broker/protocols/stream/stream_uses.h"
#include "broker/protocols/stream/subscription_options.h"

namespace coney::stream_protocol {

class Readers {
 public:
  // The references outlive it.
  Readers(ClientScope& client, Consumers& consumers, StreamUses& uses, StoredOffsets& offsets,
          FeedContext context)
      : client_(client),
        consumers_(consumers),
        uses_(uses),
        offsets_(offsets),
        context_(std::move(context)) {}

  // ---- the client's frames ----
  void subscribe(const Subscribe& request);
  void unsubscribe(const Unsubscribe& request);
  bool has(std::uint8_t id) const { return subscriptions_.contains(id); }
  void add_credit(const Credit& credit);
  void take(const ConsumerUpdateAnswer& answer);
  void agree_on_versions(const CommandVersions& request);

  // ---- from the streams ----
  void change_turn(ConsumerNumber consumer, bool is_active);
  void cancelled(ConsumerNumber consumer);

  // The output has room again.
  void deliver();
  void tick();
  // The client has left a ConsumerUpdate unanswered for so long that it is to be closed.
  bool is_overdue() const;
  void end_all_of(const StreamUse& stream);
  // Leaves the consumers to the channel's release.
  void clear();

  std::vector<StreamSubscriptionState> states() const;

 private:
  struct Subscription {
    StreamSubscriptionState facts;  // The fields that never change.
    StreamUse* stream = nullptr;
    StreamStart start;
    std::unique_ptr<StreamFeed> feed;
    std::optional<GroupTurn> turn{};
  };
  using ById = std::map<std::uint8_t, Subscription>;
  // A request that has passed its checks.
  struct Checked {
    Subscribe request;
    SubscriptionOptions options;
    QueueId stream;
    std::optional<std::uint32_t> partition{};
  };

  Wire& wire() const { return context_.wire; }
  void join_group(Checked checked);
  void consume(const Checked& checked, const StreamAnswer& start);
  Subscription& add(const Checked& checked, const CatalogQueue& stream, ConsumerNumber consumer);
  Subscription* find(ConsumerNumber consumer);
  void report_turn(const Subscription& subscription);
  void report_count(Subscription& subscription);
  ById::iterator end(ById::iterator subscription);

  ClientScope& client_;
  Consumers& consumers_;
  StreamUses& uses_;
  StoredOffsets& offsets_;
  FeedContext context_;
  ById subscriptions_;
  std::uint8_t last_served_ = 0;
  std::uint32_t last_correlation_ = 0;
};

}  // namespace coney::stream_protocol
