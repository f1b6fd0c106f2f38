#pragma once
// The client's side of one connection of a bridge, in either protocol, without socket and clock:
// bytes come in, and bytes and calls of the listener go out. Whatever the server says, it ends in
// error() at worst. Used on the bridges' thread.

#include <chrono>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <utility>

#include "amqp/table.h"
#include "broker/base/ids.h"
#include "broker/model/message/message.h"
#include "broker/topology/amqp_uri.h"

namespace coney {

inline constexpr std::uint64_t kLargestBridgedMessage = std::uint64_t{512} << 20;  // As RabbitMQ.

class SessionListener {
 public:
  virtual ~SessionListener() = default;
  // The tags of a session count from 1. The tag 0 means that the source has settled the message.
  virtual void on_delivery(DeliveryTag tag, bool redelivered, MessageRef message) = 0;
  // The sequence numbers count the calls of publish() from 1.
  virtual void on_confirm(PublishSequence sequence, bool multiple, bool accepted) = 0;
};

// What a bridge consumes, and where that goes. An end of AMQP 1.0 has an address instead of names.
struct BridgeRoute {
  std::string queue, consumer_tag;
  amqp::Table consumer_arguments;
  std::int64_t prefetch = 0;
  bool acknowledges = true;
  std::optional<std::string> exchange, routing_key;  // The defaults are those of each message.
  bool mandatory = false;
};

class BridgeSession {
 public:
  struct Heartbeats {
    std::chrono::milliseconds send_after{}, lost_after{};  // Times of silence; 0 is never.
  };

  virtual ~BridgeSession() = default;

  // Handles the whole frames at the front, and returns their size.
  virtual std::size_t receive(std::string_view bytes) = 0;
  // What is to be sent; the caller takes it away.
  std::string& output() { return output_; }

  const AmqpUri& uri() const { return uri_; }
  // Why the session has ended, without secrets. It is empty until then.
  const std::string& error() const { return error_; }
  void fail(std::string reason) {
    if (error_.empty()) error_ = std::move(reason);
  }
  // The socket has ended or failed.
  virtual void lose(const std::string& reason) { fail(reason); }
  virtual bool is_open() const = 0;
  // It is open, and everything that it was asked to do is done.
  virtual bool is_idle() const = 0;
  virtual Heartbeats heartbeats() const = 0;
  virtual void send_heartbeat() = 0;
  // The bridge has nothing more to ask in this turn.
  virtual void end_turn() {}
  // The session has ended when the server has answered.
  virtual void close() = 0;

  // ---- at a source; REQUIRES: it has been idle ----
  // Asks for at most `most` further messages. A server of 0-9-1 may send more, unless that is 0.
  virtual void consume(const BridgeRoute& route, std::uint64_t most) = 0;
  // Once it is idle again, no message that the source has settled is on its way. With `for_good`,
  // the source need not keep a subscription.
  virtual void stop_consuming(const BridgeRoute& route, bool /*for_good*/) { consume(route, 0); }
  virtual void acknowledge(DeliveryTag tag, bool multiple) = 0;
  // The source has begun at x-stream-offset. Over AMQP 1.0, an ordinary queue ignores that.
  virtual bool heeds_start() const { return true; }

  // ---- at a destination; REQUIRES: it has been idle ----
  // The server has announced that it lacks memory or disk space.
  virtual bool is_blocked() const { return false; }
  virtual bool may_publish() const { return false; }
  // REQUIRES: may_publish()
  virtual void publish(const BridgeRoute& /*route*/, const Message& /*message*/) {}
  // The reason for the last confirm that was negative.
  virtual std::string refusal() const { return {}; }

 protected:
  BridgeSession(AmqpUri uri, SessionListener& listener)
      : uri_(std::move(uri)), listener_(listener) {}

  const AmqpUri uri_;
  SessionListener& listener_;
  std::string output_, error_;
};

}  // namespace coney
