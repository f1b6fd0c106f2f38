#pragma once
// What an MQTT client publishes: topic aliases, routing, retaining, and the answers in the order of
// the messages. Lives in its MqttSession, and is used only on that shard.
//
// A retained message is routed only when it is stored; see retained_store.h. It is *held* until
// then, and so are the messages behind it. They count against the connection's credit.
//
// In a lasting session, the packet id of a QoS 2 message is stored with a random seed before the
// message is routed, and is marked as routed before PUBREC. If the client repeats the message
// between the two, it is routed again with the same token, by which QoS 2 subscribers drop it.

#include <cstdint>
#include <functional>
#include <map>
#include <string>
#include <string_view>
#include <vector>

#include "broker/access/rules/requester.h"
#include "broker/base/fifo.h"
#include "broker/model/message/message_batch.h"
#include "broker/protocols/mqtt/message_conversion.h"
#include "broker/protocols/mqtt/state/session_record.h"

namespace coney {

class MqttSession;

class MqttPublisher {
 public:
  explicit MqttPublisher(MqttSession& session) : session_(session) {}

  // Returns false if the packet's id has to be stored first, and stops the parsing for that long.
  // The ids of the further packets in `bytes` are stored with it.
  bool has_reserved(const mqtt::Packet& packet, std::string_view bytes);
  // Returns false for a retained message while its store is full, and stops the parsing for a
  // while.
  bool has_room_for(const mqtt::Packet& packet);
  void publish(mqtt::Publish& publish);
  // PUBREL
  void release(mqtt::PacketId id);

  // Both stop the parsing until they call `then`, which is when the held messages are routed or
  // their store is stuck. The second one also waits for the other connections of this node.
  void after_own_messages(std::function<void()> then);
  void after_retained_messages(std::function<void()> then);
  // The connection ends. Returns the held messages.
  std::vector<MessageRef> take_unrouted();

  // Whether the next answer is the PUBREC of the message with this token.
  bool answers_next(std::uint64_t token) const {
    return !unanswered_.empty() && unanswered_.front().token == token;
  }

  // ---- from the Router ----
  void confirm(PublishSequence sequence, bool multiple, bool accepted);
  // Concerns the message that is being routed.
  void note_unroutable() {
    Unanswered& message = *find_unanswered(routed_);
    if (message.qos == 1) message.reason = mqtt::Reason::kNoMatchingSubscribers;
  }

 private:
  // A message with QoS 1 or 2.
  struct Unanswered {
    PublishSequence sequence = 0;  // One that is not routed repeats that of its predecessor.
    mqtt::PacketId id = 0;
    std::uint8_t qos = 0;
    mqtt::Reason reason{};
    bool awaits_queues = false;
    bool awaits_record = false;
    bool is_repeated = false;
    std::uint64_t token = 0;
  };
  struct Held {
    MessageRef message;
    bool awaits_store = false;
  };

  bool resolve_alias(mqtt::Publish& publish);
  std::vector<IncomingQos2>::iterator place_of_id(mqtt::PacketId id);
  IncomingQos2* find_id(mqtt::PacketId id);
  IncomingQos2& reserve(mqtt::PacketId id);
  void forget_id(mqtt::PacketId id);
  void refuse(const mqtt::Publish& publish, ProtocolError error);
  // Refuses the message, and keeps the connection open.
  void discard(const mqtt::Publish& publish, const ProtocolError& error);
  void note_routing(IncomingQos2& incoming, std::uint64_t token);
  void note_unanswered(const mqtt::Publish& publish, std::uint64_t token);
  bool finds_known_route(const Envelope& envelope);
  void route(const Envelope& envelope, MessageRef message, bool is_known);
  void hold(const mqtt::Publish& publish, const ConvertedPublish& converted);
  void route_stored();
  void route_held(const MessageRef& message);
  bool is_still_permitted(const Envelope& envelope);
  Unanswered* find_unanswered(PublishSequence sequence);
  void on_stored(Unanswered& message);
  void send_answers();
  void answer(const Unanswered& message);

  MqttSession& session_;
  Fifo<Unanswered> unanswered_;
  Fifo<Held> held_;
  PublishSequence last_sequence_ = 0;
  PublishSequence routed_ = 0;     // The Router has got the messages up to here.
  PublishSequence confirmed_ = 0;  // The queues have answered for all messages up to here.
  std::map<std::uint16_t, std::string> aliases_;
  bool owes_answer_ = false;  // Before version 5, a refused message cannot be answered.
};

}  // namespace coney
