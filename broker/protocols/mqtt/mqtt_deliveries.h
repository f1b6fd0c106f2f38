#pragma once
// What an MQTT client is sent: the choice of QoS and flags, packet ids, the client's window, and
// its acknowledgements. Lives in its MqttSession, and is used only on that shard.
//
// In a lasting session a packet id derives from the message's position in its queue, so the message
// has the same id on any later connection, even after a crash. With QoS 2 it is therefore sent only
// when its queue has stored it. After PUBREC, the id and the
// message's token are stored before PUBREL is sent and the message leaves its queue.

#include <cstdint>
#include <map>
#include <set>
#include <span>
#include <string>
#include <utility>
#include <vector>

#include "broker/base/fifo.h"
#include "broker/client/consumers.h"
#include "broker/protocols/mqtt/filter_set.h"
#include "protocols/mqtt/broker_packets.h"

namespace coney {

class MqttSession;

class MqttDeliveries {
 public:
  // `client` has the properties of CONNECT.
  MqttDeliveries(MqttSession& session, const mqtt::Properties& client);

  // Follows CONNACK. Repeats PUBREL for a session that goes on.
  void begin(bool is_present);
  // See ChannelOutput::send_deliveries().
  void deliver(const Consumer& consumer, DeliveryTag first, bool redelivered,
               std::span<const MessageRef> messages);
  // Sends a message of the broker's own with QoS 0.
  void send_unqueued(const MessageRef& message, const mqtt::SubscriptionOptions& options,
                     bool retain);
  // PUBACK, PUBREC or PUBCOMP
  void take(mqtt::Kind kind, const mqtt::Acknowledgement& answer);
  // Settles the deliveries that need no answer of the client.
  void flush();
  // Sends the messages that no longer have to wait.
  void send_waiting();

 private:
  struct Outgoing {
    DeliveryTag tag = 0;  // 0: the queue needs no settlement.
    std::uint8_t qos = 0;
    bool retain = false;
    bool is_duplicate = false;
    bool is_shared = false;
    decltype(FilterSet::Match::ids) subscription_ids{};
    std::uint8_t copy = 0;  // Numbers the further packets for overlapping subscriptions from 1.
  };
  // A message with QoS 1 or 2 that awaits PUBACK or PUBREC.
  struct InFlight {
    mqtt::PacketId id = 0;
    DeliveryTag tag = 0;
    std::uint64_t token = 0;  // Is 0 for QoS 1.
  };

  // Returns false if the message has to wait for the disk, the window, its packet id, or for the
  // PUBREC of the client's own PUBLISH.
  bool try_to_send(const MqttView& view, const MessageRef& message, const Outgoing& outgoing);
  void send_for_each(const MqttView& view, const MessageRef& message, const Outgoing& whole,
                     std::vector<mqtt::SubscriptionOptions>& subscriptions);
  bool is_stored(DeliveryTag tag);
  void await_storage();
  void take_stored(DeliveryTag last, const QueueAnswer& answer);
  const CatalogQueue* find_own_queue();
  bool has_token(std::uint64_t token);
  bool is_in_use(mqtt::PacketId id);
  // Returns 0 if the message can have no id now.
  mqtt::PacketId choose_id(const Outgoing& outgoing);
  // Returns false if the packet is too large for the client.
  bool write(const MqttView& view, const MessageRef& message, const Outgoing& outgoing,
             mqtt::PacketId id);
  // Returns whether the alias is new, and still has to be remembered.
  bool add_alias(mqtt::PublishHead& head, std::string& properties);
  void write_packet(const mqtt::PublishHead& head, const MessageRef& message);
  void settle_later(DeliveryTag tag, Settlement how);
  void take_received(const InFlight& message);
  void release_lost_ids(mqtt::PacketId around);
  void take_completed();
  void await_completions();
  void forget_spare_tokens();
  void forget_behind_backlog(const std::set<std::uint64_t>& tokens);
  void forget(const std::set<std::uint64_t>& tokens);
  void send_release(mqtt::PacketId id, mqtt::Reason reason = {});

  MqttSession& session_;
  const std::uint32_t largest_packet_;
  const std::uint16_t window_, most_aliases_;
  bool derives_ids_ = false;
  bool releases_lost_ids_ = false;  // Nothing is sent until their completion is stored.
  bool ignores_releases_ = false;   // The client has left such a PUBREL unanswered.
  std::uint32_t awaited_blocks_ = 0;
  // It is in use without answers to its PUBRELs, and stays in doubt until the client shows that it
  // has read them.
  std::optional<unsigned> presumed_block_;

  // The last delivery, and the last one that is known to outlive a loss of power.
  DeliveryTag last_tag_ = 0, stored_tag_ = 0;
  bool awaits_storage_ = false;
  std::uint8_t tokens_since_look_ = 0;
  mqtt::PacketId last_id_ = 0;
  // The queue has no further copies with these tokens, but some may be on their way.
  std::set<std::uint64_t> drained_;
  std::vector<InFlight> in_flight_;
  Fifo<std::pair<MessageRef, Outgoing>> waiting_;
  std::vector<std::pair<DeliveryTag, Settlement>> unsettled_;
  std::map<std::string, std::uint16_t, std::less<>> aliases_;
};

}  // namespace coney
