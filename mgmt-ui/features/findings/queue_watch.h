#pragma once
// Follows all queues of the cluster in the shared statistics. Every node does so, and so any node
// can take over the findings. Used by the management's thread.

#include "mgmt-ui/features/findings/consumer_silences.h"
#include "mgmt-ui/features/findings/outages.h"
#include "mgmt-ui/features/findings/queue_roles.h"
#include "mgmt-ui/features/findings/vhost_thresholds.h"

namespace coney::management::findings {

class QueueWatch final : public Component {
 public:
  // All arguments outlive the object.
  QueueWatch(Services& services, const Catalog& catalog, const Outages& outages)
      : services_(services), catalog_(catalog), outages_(outages) {}

  // Looks at every queue, but skips one tick for each 10,000 queues.
  void tick() override;

  // An empty queue that nothing is expected of has no memory. Both results live until the next
  // tick, and may include queues that were deleted since the last one.
  const QueueMemory* find(const CatalogQueue& queue) const;
  const std::map<StoredQueueId, QueueMemory>& memories() const { return memories_; }
  // A condition that is not due yet may have begun before this node's start.
  bool is_undecided() const { return is_undecided_; }

 private:
  using Memories = std::map<StoredQueueId, QueueMemory>;

  void follow(const Vhost& vhost, const CatalogQueue& queue, VhostThresholds& thresholds,
              Memories& before);
  void observe(const Vhost& vhost, const CatalogQueue& queue, const QueueStats& stats,
               QueueMemory& memory);
  bool is_observable(const CatalogQueue& queue, const QueueStats* stats) const;

  Services& services_;
  const Catalog& catalog_;
  const Outages& outages_;
  Memories memories_;
  ConsumerSilences silences_;
  std::map<std::string, VhostThresholds> thresholds_;
  std::map<const Vhost*, QueueRoles> roles_;
  std::uint64_t version_ = 0;  // Of the catalog that `roles_` refers to.
  std::size_t skipped_ticks_ = 0;
  Millisecond now_ = 0, extra_grace_ = 0;
  bool are_statistics_partial_ = false, is_undecided_ = false;
};

}  // namespace coney::management::findings
