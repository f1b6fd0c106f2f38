#pragma once
// A single node in the simulated system of tests/sim, in the test's own process. Its log and its
// segments are on the disk of `options`. Definitions and delivery marks are on the simulated
// machine's disk, and outlive every crash.

#include <filesystem>

#include "broker/base/transport/file_descriptor.h"
#include "broker/config/config.h"
#include "broker/queue/storage/node_storage.h"
#include "broker/server/server.h"

namespace coney {

// An empty directory on the simulated machine.
std::filesystem::path fresh_directory();

class SimulatedBroker {
 public:
  static constexpr unsigned kShards = 2;

  // Throws std::runtime_error when the node does not start.
  SimulatedBroker(const std::filesystem::path& directory, StorageOptions options);

  // The client's end of a new connection, which does not block. The shards take turns.
  static FileDescriptor connect();
  // Lets a moment pass. Returns whether a thread of the node has run in it.
  static bool poll();
  // Lets the time pass in which each shard's timer fires once.
  static void tick();
  const NodeStorage& storage() const { return *server_.storage(); }

 private:
  Server server_;
};

}  // namespace coney
