#pragma once
// A broker for many inputs of a fuzzer. It has two shards, the service of MQTT, and a log and
// segments in a temporary directory. Its definitions are only in memory. Clients come over socket
// pairs, and it has no listeners, shovels or login backends, so no input can reach the network.
// Used by one thread. A broker that stops working ends the program.

#include <chrono>
#include <cstddef>
#include <cstdint>
#include <memory>
#include <string_view>

#include "broker/base/transport/file_descriptor.h"
#include "tests/fuzz/harness/depth.h"

namespace coney::fuzz {

// A wait that lasts longer is a finding.
inline constexpr std::chrono::milliseconds kPatience{20'000};

inline constexpr std::size_t kNeighbourShard = 1;
inline constexpr std::string_view kNeighbourQueue = "far";

// A neighbour speaks AMQP 0-9-1, and does not count for the depth. kAmqp also serves AMQP 1.0.
enum class Port : std::uint8_t { kNeighbour, kAmqp, kMqtt, kStomp, kStream };

class SmallBroker {
 public:
  // reset() expects one connection and one queue here. The fuzzed clients use the vhost "/".
  static constexpr std::string_view kLastingVhost = "the vhost that no input has by chance";

  SmallBroker();
  ~SmallBroker();

  // Returns the client's end of a new connection, which does not block. The broker reads each
  // piece that is sent as one piece.
  FileDescriptor connect(Port port, std::size_t shard);
  // Waits until the shards, the log and the topology have handled what they had been given. Returns
  // false if neither the log nor the topology had any work. It does not wait for timers.
  bool catch_up();
  // Replaces the vhost "/" with an empty one, which also ends the sessions and retained messages of
  // MQTT. It checks that no connection and no queue is left, and returns the depth of the run.
  // REQUIRES: all its clients have closed their sockets.
  Depth reset();

 private:
  class Node;
  const std::unique_ptr<Node> node_;
};

}  // namespace coney::fuzz
