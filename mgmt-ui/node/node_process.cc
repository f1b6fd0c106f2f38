#include "mgmt-ui/node/node_process.h"

#include "broker/server/server.h"
#include "mgmt-ui/node/local/local_address.h"
#include "mgmt-ui/node/local/local_door.h"
#include "mgmt-ui/node/local/stopped_node.h"
#include "mgmt-ui/node/local/waiting_node.h"
#include "mgmt-ui/node/management.h"

namespace coney::management {
namespace {

// A node that could not start again waits for another try.
struct Served {
  Server::End end = Server::End::kPaused;
  std::optional<std::string> failure{};
};

// The door stays closed during a start that need not wait, so that an answer to `ping` means what
// it has always meant there: the node serves clients.
std::optional<std::string> start_server(Server& server, const Config& config, LocalDoor& door) {
  std::optional<WaitingNode> waiting;
  server.tell_waits_to([&](const ClusterWait& wait) {
    waiting ? waiting->update(wait) : void(waiting.emplace(config, server, door, wait));
  });
  auto failure = server.start();
  server.tell_waits_to({});
  if (failure) door.release();  // Otherwise the management has taken the door over.
  return failure;
}

Served serve(const LoadedConfig& loaded, const StorageOptions& storage, const ResourceProbe& probe,
             LocalDoor& door) {
  for (;;) {
    Server server(loaded.config, probe, storage);
    server.extend(make_management(loaded, &door));
    if (auto failure = start_server(server, loaded.config, door)) {
      return server.is_paused() ? Served{} : Served{.failure = std::move(failure)};
    }
    const Server::End end = server.run();
    if (end != Server::End::kStartAgain) return {.end = end};
  }
}

// False: the process is to end.
bool wait_for_start(const Config& config, LocalDoor& door, std::string failure) {
  return StoppedNode(config, door, std::move(failure)).wait() == StoppedNode::Next::kStart;
}

}  // namespace

std::optional<std::string> run_node(const LoadedConfig& loaded, const StorageOptions& storage,
                                    const ResourceProbe& probe) {
  LocalDoor door(loaded.config.data_dir + "/" + kLocalSocketName);
  Served served = serve(loaded, storage, probe, door);
  if (served.failure) return served.failure;
  while (served.end == Server::End::kPaused &&
         wait_for_start(loaded.config, door, served.failure.value_or(""))) {
    served = serve(loaded, storage, probe, door);
  }
  return std::nullopt;
}

}  // namespace coney::management
