#pragma once
// What the command line says, per mode.

#include <cstdint>
#include <string>
#include <vector>

#include "tests/bench/protocol.h"
#include "tests/bench/uri.h"

namespace bench {

struct CommonOptions {
  Uri uri;
  std::vector<int> pids;  // The broker's processes. Without any, the broker is not measured.
  std::uint16_t heartbeat = 0;
  int timeout_seconds = 30;
  std::vector<Uri> other_nodes;

  // The queues and the consumers of a load are spread over the nodes in turn.
  std::size_t node_count() const { return other_nodes.size() + 1; }
  const Uri& node_for(std::size_t index) const {
    return index % node_count() == 0 ? uri : other_nodes[index % node_count() - 1];
  }
};

enum class ExchangeKind : std::uint8_t { kDefault, kDirect, kFanout, kTopic };

struct LoadOptions {
  // Of publishers and consumers. The topology is declared over 0-9-1.
  Protocol protocol = Protocol::kAmqp091;
  std::uint16_t stomp_port = 61613;
  int publishers = 1;
  int consumers = 1;
  int queues = 1;
  std::string queue;  // its name: not declared if it is there, and left as it is
  int publisher_threads = 1;
  int consumer_threads = 1;
  std::size_t body_size = 16;
  bool persistent = false;
  bool durable = false;
  std::string queue_type;  // x-queue-type, empty for none
  std::size_t key_digits = 5;
  std::vector<std::string> queue_arguments;    // KEY=VALUE, beside it; numbers are numbers
  std::vector<std::string> consume_arguments;  // the same, of basic.consume
  int priorities = 0;                          // see PublishForm
  std::vector<std::string> expirations;
  bool varied = false;
  bool as_applications = false;       // See PublishForm.
  std::size_t largest_body_size = 0;  // If this is larger than body_size, the sizes are mixed.
  bool to_all_queues = false;         // Each publisher publishes to every queue in turn.
  std::size_t per_write = 0;          // The most messages in one write; 0 means no limit.
  std::uint32_t confirm_window = 0;   // 0: no confirms
  std::uint16_t prefetch = 1000;
  std::uint32_t ack_every = 100;
  bool auto_ack = false;
  ExchangeKind exchange = ExchangeKind::kDefault;
  int fanout = 0;            // every publish goes to this many queues
  double rate = 0;           // messages per second over all publishers, 0 for as fast as possible
  double consumer_rate = 0;  // deliveries per second over all consumers, 0: no limit
  std::int64_t max_backlog = -1;  // -1: a default that suits body_size
  double warm_up_seconds = 1;
  double seconds = 10;
  std::int64_t messages = 0;  // measure until so many are through, from the first on; 0: by time
};

struct ChurnOptions {
  int connections = 0;  // idle: how many to hold
  int parallel = 50;    // opened at a time
  double seconds = 5;   // churn: how long; idle: how long to hold
};

struct QueuesOptions {
  int queues = 10'000;
  int connections = 1;
  bool durable = false;
  bool bind = false;  // bind each to a direct exchange
  bool keep = false;  // they stay
};

struct BindingsOptions {
  int bindings = 10'000;
  std::string pattern = "exact";  // exact, star, hash
};

}  // namespace bench
