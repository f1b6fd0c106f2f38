#pragma once
// Takes basic.publish with its content frames, and gives the messages to the channel's Router.
// Errors go to the client. Lives in its Channel, and is used only on the connection's shard.

#include <cstdint>
#include <string_view>
#include <utility>

#include "amqp/methods.h"
#include "broker/client/client_scope.h"
#include "broker/client/router.h"
#include "broker/protocols/amqp091/channel/incoming_message.h"

namespace coney {

class Publisher {
 public:
  // Both outlive it.
  Publisher(ClientScope& client, Router& router) : client_(client), router_(router) {}

  bool receives_content() const { return incoming_.arriving(); }
  // A method frame came instead of content.
  void interrupt() { fail(incoming_.interrupted()); }
  // True when the method frame is the last basic.publish again: it is handled.
  // REQUIRES: !receives_content()
  bool repeats(std::string_view method) { return incoming_.begin_again(method); }
  void begin(std::string_view method, const amqp::BasicPublish& publish) {
    incoming_.begin(method, publish);
    router_.destination_changes();
  }
  void on_header(std::string_view payload) {
    take_frame(incoming_.on_header(payload, rules()), payload.size());
  }
  void on_body(std::string_view payload) { take_frame(incoming_.on_body(payload), payload.size()); }
  // Takes the messages that `bytes` begin with, as long as each is three frames of this channel;
  // returns their size. Neighbours that go to the same queues do so together.
  // REQUIRES: !receives_content()
  std::size_t take_batch(std::string_view bytes, std::uint32_t max_payload);
  // Checks and routes the message that has arrived. If that leaves questions for a login backend,
  // the message stays, and this has to be called again when they are answered.
  void take_message();
  void shrink() { incoming_.shrink(); }
  void forget_content() {
    uncount_parts();
    incoming_.reset();
  }

 private:
  IncomingMessage::Rules rules() const {
    return {client_.config().max_message_size, router_.reply_address()};
  }
  void fail(ProtocolError error) {
    client_.handles(error.method);
    client_.fail(std::move(error));
  }
  void take_frame(std::optional<ProtocolError> error, std::size_t size);
  void uncount_parts() { client_.connection().uncount_parts(std::exchange(part_bytes_, 0)); }
  bool begin_another(std::string_view method);
  void check_and_publish();

  ClientScope& client_;
  Router& router_;
  IncomingMessage incoming_;
  std::size_t part_bytes_ = 0;  // So much of the incoming message is in memory.
};

}  // namespace coney
