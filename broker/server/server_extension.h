#pragma once
// A part of the node that lives outside of broker/, such as the management. The server starts and
// stops it with its own steps and tells it of every change of the topology.

#include <memory>
#include <optional>
#include <string>
#include <string_view>

#include "broker/topology/catalog.h"

namespace coney {

class AuditReceiver;
class NodeListener;
class Server;
class StatsReceiver;

class ServerExtension {
 public:
  virtual ~ServerExtension() = default;

  // Of its step of the start-up; lives as long as the extension.
  virtual std::string_view name() const = 0;

  // Precedes each apply(), on the same thread. The shards get the update between the two calls, and
  // may show it to their clients at once.
  virtual void expect_update() {}
  // All that changes in the topology, in order, from what is loaded at the start on. Called by the
  // main thread before start(), by the topology thread afterwards; must not wait. Who submitted the
  // command is answered after this.
  virtual void apply(const CatalogUpdatePtr& update) = 0;

  // Who wants what the shards count; null: not this extension. Lives until the server has stopped.
  virtual StatsReceiver* stats_receiver() { return nullptr; }
  // The same for the events of the audit log, which begin before start().
  virtual AuditReceiver* audit_receiver() { return nullptr; }
  // The same for what other nodes say by Server::tell_node().
  virtual NodeListener* node_listener() { return nullptr; }

  // Main thread; everything else runs. Error: a sentence; stop() is called then, too.
  virtual std::optional<std::string> start(Server& server) = 0;
  // Main thread; everything else still runs. Nothing of the server is used afterwards.
  virtual void stop() = 0;
};

}  // namespace coney
