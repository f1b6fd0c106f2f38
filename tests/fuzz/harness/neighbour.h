#pragma once
// A well-behaved client of AMQP 0-9-1 beside the fuzzed one.

#include <string>
#include <string_view>

#include "tests/fuzz/broker_stream.h"
#include "tests/fuzz/harness/peer.h"
#include "tests/fuzz/harness/small_broker.h"

namespace coney::fuzz {

// All that a client of AMQP 0-9-1 sends from the protocol header to channel.open.
std::string amqp091_opening(std::string_view vhost = "/");

class Neighbour {
 public:
  // Returns when it has declared the queue "far" in the vhost.
  Neighbour(SmallBroker& broker, std::string_view vhost);

  // Binds the queue to the fanout exchange "far" and to "far.#" of amq.topic, and consumes it. From
  // now on, read() checks and acknowledges each message, and answers those that have a reply-to.
  void consume();
  Peer& peer() { return peer_; }
  // Handles what the broker has sent, and returns whether there was anything.
  bool read();
  // Checks that the broker answers. REQUIRES: it consumes.
  void expect_answer();
  // Checks that it gets a message back that it has published. REQUIRES: it does not consume.
  void expect_service();

 private:
  template <typename Method>
  void await_method();
  void send(std::string_view bytes);
  void answer(const amqp::fuzz::Received& delivery);

  Peer peer_;
  amqp::fuzz::BrokerStream stream_;
  amqp::fuzz::Received last_answer_;
};

}  // namespace coney::fuzz
