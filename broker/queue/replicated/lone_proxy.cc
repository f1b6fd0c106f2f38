#include "broker/queue/replicated/lone_proxy.h"

#include <random>
#include <utility>

namespace coney {

// The leader would take new publishes for repetitions if the log knew this incarnation. Nothing
// counts the starts of a node outside a cluster, so the number is drawn at random.
LoneLinks::LoneLinks()
    : incarnation_([] {
        std::random_device random;
        return std::uniform_int_distribution<std::uint64_t>(1, UINT64_MAX)(random);
      }()) {}

// A log that was written in a cluster may name other members, which cannot be reached.
void LoneLinks::send(NodeNumber /*to*/, StoredQueueId /*queue*/, const GroupMessage& /*message*/) {}

LoneProxy::LoneProxy(QueueHost& host, QueueJournal& journal, QueueId id,
                     std::shared_ptr<const QueueRecord> record, QueueSettingsPtr settings,
                     StoredQueueId stored_id, MakeReplicaQueue make)
    : QueueProxy(host, journal, id, std::move(record), std::move(settings), stored_id,
                 lone_links.placement(), std::move(make)) {}

void LoneProxy::compact() {
  lone_links.memory().recent = {};
  QueueProxy::compact();
}

// The definitions know no nodes, so a leader or a replica in the statistics would seem to be down.
QueueUpdate LoneProxy::report() {
  QueueUpdate update = QueueProxy::report();
  update.replicated = {};
  update.gauges.leader = update.gauges.behind = {};
  update.gauges.votes_here = false;
  update.gauges.replicas.clear();
  return update;
}

}  // namespace coney
