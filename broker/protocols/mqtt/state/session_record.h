#pragma once
// What the cluster knows of one client id, apart from its queues and bindings. Pure.
//
// It is encoded as in persistence/fields.h, so new fields come last.

#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "broker/base/ids.h"
#include "broker/protocols/mqtt/state/lost_ids.h"
#include "protocols/mqtt/client_packets.h"

namespace coney {

struct SharedSubscription {
  std::string filter;  // "$share/GROUP/FILTER"
  mqtt::SubscriptionOptions options;
};

// A message with QoS 2 that the client has published and not released yet.
struct IncomingQos2 {
  mqtt::PacketId id = 0;
  std::uint64_t seed = 0;   // Of MqttTrailer::token.
  bool is_routed = false;   // All its queues have confirmed it.
  bool is_routing = false;  // This connection awaits that confirm. It is not stored.
  bool is_untried = false;  // This connection has reserved the id. It is not stored.
  // The record may be older than the client's state, which has then used the id again.
  bool is_doubtful = false;
  std::uint64_t token = 0;  // Of the routed message, or 0.
};

// An even seed has this part in common with its tokens. Those of release 0.4.0 are odd.
inline std::uint64_t lineage_of(std::uint64_t seed_or_token) {
  return seed_or_token & ~std::uint64_t{UINT32_MAX};
}

// The retained messages that a subscription has not been given yet.
struct DueRetained {
  std::string filter;
  std::string from;  // As in RetainedQuery.
};

struct WillQueue;  // wills.h

struct SessionRecord {
  static constexpr std::uint32_t kNever = UINT32_MAX;
  static constexpr std::uint32_t kHeldFor = 10;  // Seconds; a claim has ended by then.

  // The last connection, as its own node names it.
  NodeNumber node{};
  ConnectionId connection{};
  bool is_connected = false;
  std::uint32_t expiry = 0;  // Seconds from the end of that connection.

  std::string will{};  // As StoredMessage encodes it; empty if there is none.
  std::string will_topic{};
  std::uint32_t will_delay = 0;  // Seconds.

  bool has_queues = false;  // If they are gone, so is the session.
  std::vector<SharedSubscription> shares{};

  std::vector<IncomingQos2> incoming{};    // By ascending id.
  std::vector<mqtt::PacketId> released{};  // The client has been sent PUBREL, or is about to be.
  std::vector<std::uint64_t> received{};   // The tokens of the last messages that had PUBREC.

  bool follows_mosquitto = false;  // The global parameter mqtt_compatibility was set at the login.
  // The connection has been taken over, and its successor decides whether the will is published.
  bool has_held_will = false;
  // The session began with RabbitMQ's bindings, which do not tell a dot from a slash.
  bool is_imported = false;
  std::vector<DueRetained> due_retained{};
  std::vector<std::uint64_t> repeated{};  // The seeds of the last messages that were routed again.
  LostIds lost_ids{};
  // The CONNECT came no later than this, by the LeadersClock. 0 is unknown.
  std::uint64_t came_by = 0;
  // Is set if the client may declare the queue that shows its delayed will. It is not stored.
  std::shared_ptr<const WillQueue> will_queue{};

  // The seconds from the end of the connection until the will is due, and until the record goes.
  // Mosquitto keeps to a will's delay even if the session ends with its connection.
  std::uint32_t time_of_will() const {
    return has_held_will && will_delay == 0 ? kHeldFor : will_delay;
  }
  std::uint32_t lifetime() const {
    return follows_mosquitto && expiry == 0 && !will.empty() ? will_delay : expiry;
  }
  // No client can resume such a session, and only its queues are left to delete.
  bool is_expired() const { return !is_connected && expiry == 0 && will.empty(); }
  void expire() {
    is_connected = false;
    expiry = 0;
    drop_will();
  }

  std::string encode() const;
  static std::optional<SessionRecord> decode(std::string_view bytes);
  void drop_will() {
    will = will_topic = std::string();
    will_delay = 0;
    will_queue.reset();
  }
};

// A will that has left its session's record, and has not reached all its queues.
struct OwedWill {
  NodeNumber node{};      // It goes on trying.
  std::string message{};  // As StoredMessage encodes it.
  std::vector<std::string> queues{};

  std::string encode() const;
  static std::optional<OwedWill> decode(std::string_view bytes);
};

// Names a connection's claim of its client id; `count` numbers the claims of the node. The nonce is
// even and not 0. A later claim has a higher one, as far as the nodes' clocks agree, so it wins
// against a claim with the same epoch that was held up on its way to the log.
std::uint64_t nonce_of_claim(std::uint64_t wall_time, NodeNumber node, std::uint32_t count);

}  // namespace coney
