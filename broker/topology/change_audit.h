#pragma once
// Turns the changes that this node decides on into audit events, with the values before and after.
// Changes that come from other nodes are audited there. Used by the topology thread.

#include <utility>
#include <vector>

#include "broker/model/trace/audit_event.h"
#include "broker/topology/catalog.h"
#include "broker/topology/queue_loss.h"

namespace coney {

class ChangeAudit {
 public:
  explicit ChangeAudit(const Catalog& catalog) : catalog_(catalog) {}

  // The following changes are this actor's. With null, they are not audited.
  void act_for(ActorPtr actor) { actor_ = std::move(actor); }
  // REQUIRES: the change is not applied to the catalog yet.
  void describe(const Change& change);
  // The change that was described last is the broker's own decision.
  void explain_last(std::string_view reason);
  // The queue that was described last had this many messages.
  void count_last(std::uint64_t messages);
  // Records that the actor has deleted a queue, whose removal somebody else has completed.
  void describe_completed_deletion(const std::string& vhost, const std::string& name);
  void describe_losses(const std::string& node, const QueueLosses& losses);
  std::vector<AuditEvent> take() { return std::exchange(events_, {}); }

 private:
  struct Description;

  const Catalog& catalog_;
  ActorPtr actor_;
  std::vector<AuditEvent> events_;
};

AuditEvent loss_event(const ActorPtr& actor, const std::string& node, const QueueLoss& loss);

// Writes the deletion of an exchange, or of a queue by the broker, to the text log. Whoever deletes
// a queue for a user logs that.
void log_deletion(const AuditEvent& event);

}  // namespace coney
