#pragma once
// Carries the topology's changes and answers to the shards, the bridges and the extensions. Used by
// the thread that runs the topology, except for announce(), which any thread may call.

#include <memory>
#include <string>
#include <vector>

#include "broker/server/server_extension.h"
#include "broker/shard/mail.h"
#include "broker/shard/server_context.h"
#include "broker/topology/topology.h"

namespace coney {

class Bridges;

class TopologyMailer final : public TopologySink {
 public:
  TopologyMailer(const ServerContext& context, Bridges& bridges,
                 const std::vector<std::unique_ptr<ServerExtension>>& extensions)
      : context_(context), bridges_(bridges), extensions_(extensions) {}

  void publish(const CatalogUpdatePtr& update) override;
  void announce(const std::vector<BrokerEvent>& events) override;
  void audit(AuditEvent&& event) override { context_.audit(std::move(event)); }
  void answer(ConnectionId to, TopologyAnswer answer) override;
  void close_connection(ConnectionId connection, std::string reason) override;
  void retire(QueueId queue) override;

 private:
  void send(ShardId to, Mail mail);

  const ServerContext& context_;
  Bridges& bridges_;
  const std::vector<std::unique_ptr<ServerExtension>>& extensions_;
  Catalog published_;
  std::vector<Mail> batch_;  // It is empty between calls, and keeps its memory.
};

}  // namespace coney
