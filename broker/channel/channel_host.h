#pragma once
// What a channel asks of the connection that it belongs to. Used on the connection's shard.

#include <chrono>
#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "amqp/field.h"
#include "amqp/frame.h"
#include "broker/channel/output_buffer.h"
#include "broker/login/logins.h"
#include "broker/message/direct_reply.h"
#include "broker/queue/interfaces/consumer_gate.h"
#include "broker/shard/shard.h"
#include "broker/topology/protocol_error.h"
#include "broker/transport/socket_address.h"

namespace coney {

class Channel;

// What the client said of itself and what was agreed; complete once the connection is open.
struct ConnectionIdentity {
  std::string user;
  Principal principal;  // Of that user, once the login has succeeded.
  std::string vhost;
  SocketAddress client;
  SocketAddress server;
  std::string name;  // "127.0.0.1:56789 -> 127.0.0.1:5672"
  // For the log: with the name that the client gives itself, "... -> 127.0.0.1:5672 - billing".
  std::string title() const;
  std::shared_ptr<const amqp::Table> client_properties;
  std::string_view auth_mechanism;       // one of SaslMechanism's texts
  std::optional<std::string> client_id;  // of client_properties, when it is text
  bool consumer_cancel_notify = false;
  bool authentication_failure_close = false;
  bool connection_blocked = false;
  std::uint16_t channel_max = 0;
  std::uint32_t frame_max = 0;  // 0: no limit
  std::uint16_t heartbeat = 0;  // seconds
  bool is_direct = false;       // a shovel or link of this node, without a socket
  // Such a one whose URI names no user: no permission is asked for.
  bool is_broker() const { return is_direct && user == kInternalUser; }
};

class ChannelHost : public ShardClient {
 public:
  using QueueThen = std::function<void(QueueAnswer&)>;
  using TopologyThen = std::function<void(TopologyAnswer&)>;

  ConnectionId id() const final { return id_; }
  Shard& shard() { return *shard_; }
  const ConnectionIdentity& identity() const { return identity_; }
  // See Publisher.
  PublishSequence last_sequence() const { return last_sequence_; }
  const std::shared_ptr<DeliveryWindow>& delivery_window() const { return window_; }

  // ---- output ----
  OutputBuffer& output() { return output_; }
  // Has to follow writing to output() directly.
  virtual void output_changed() = 0;
  template <typename Method>
  void send(ChannelNumber channel, const Method& method) {
    thread_local std::string payload;
    payload.clear();
    amqp::encode_method(payload, method);
    send_frame(amqp::FrameType::kMethod, channel, payload);
  }
  virtual void send_frame(amqp::FrameType type, ChannelNumber channel,
                          std::string_view payload) = 0;
  // Channel::end_of_turn() is called in flush().
  virtual void flush_channel_later(Channel& channel) = 0;

  // ---- publishing ----
  // Nothing stands in the way of the next publish.
  virtual bool takes_messages() const = 0;
  // These bytes count against the connection's credit towards other shards.
  void mailed_publish(std::uint64_t bytes) { publish_credit_used_ += bytes; }
  // The disk cannot keep up: nothing is read until it has caught up.
  virtual void wait_for_storage() = 0;
  // A queue that the connection publishes to asks for this pace.
  virtual void keep_pace(Pace pace) = 0;

  // ---- questions: reading stops until the answer is there, and `then` has run ----
  // The answer is that the transaction is on disk, or lost.
  virtual void await_commit(TxId id, bool logged, std::vector<ShardId> others,
                            std::function<void(bool)> then) = 0;
  struct Asker {
    ChannelNumber channel = 0;
    Shard::Clock::time_point waits_since;  // The channel's present method arrived then.
    // If the queue is slow, only the frames of this channel need to wait for the answer.
    bool may_be_suspended = false;
  };
  // If the queue lives on this shard, `then` may run before this returns.
  virtual void ask(const Asker& asker, QueueId queue, QueueCall call, QueueThen then) = 0;
  // The same for an answer that is on its way already.
  virtual void await_answer(QueueId queue, QueueThen then) = 0;
  virtual void ask_direct_reply(const DirectReplyAddress& address,
                                std::function<void(bool)> then) = 0;
  virtual void pause(std::chrono::milliseconds time, std::function<void()> then) = 0;
  // For questions to a login backend.
  virtual Suspend suspension() = 0;

  // ---- topology commands ----
  // With a chain, further commands may be sent before the answer; see connection/connection.h.
  virtual void ask_topology(TopologyCommand command, std::shared_ptr<CommandChain> chain,
                            TopologyThen then) = 0;
  // A method is being handled while commands are in flight. It must end in ask_topology(), fail()
  // or put_off().
  virtual bool joining_commands() const = 0;
  // While joining_commands(), puts the method off and returns true.
  virtual bool put_off() = 0;
  virtual void exclusive_queue_declared() = 0;

  // ---- the end of a channel ----
  // Closes the channel with channel.close, or the connection if the error says so.
  virtual void fail(ChannelNumber channel, ProtocolError error, amqp::MethodId method) = 0;
  // The client has closed the channel, whose number is free again.
  virtual void channel_closed(ChannelNumber number) = 0;

 protected:
  ChannelHost(Shard& shard, ConnectionId id) : shard_(&shard), id_(id) {}

  Shard* shard_;
  const ConnectionId id_;
  ConnectionIdentity identity_;
  OutputBuffer output_;
  std::shared_ptr<DeliveryWindow> window_ = std::make_shared<DeliveryWindow>();
  PublishSequence last_sequence_ = 0;      // Of the channels that are closed.
  std::uint64_t publish_credit_used_ = 0;  // Bytes that were mailed to other shards' queues.
};

}  // namespace coney
