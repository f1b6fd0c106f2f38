#include "broker/model/trace/audit_event.h"

#include <algorithm>

#include "broker/model/stats/client_protocol.h"
#include "broker/model/trace/broker_event.h"

namespace coney {

const ActorPtr& broker_actor() {
  static const ActorPtr kBroker =
      std::make_shared<const Actor>(Actor{.user = std::string(kInternalUser), .route = "broker"});
  return kBroker;
}

bool is_temporary(const QueueRecord& queue) {
  return !queue.durable || queue.exclusive || queue.auto_delete ||
         queue.arguments.find("x-expires");
}

AuditCategory category_of(const Actor& actor, bool is_about_temporary_object) {
  const bool is_client =
      std::ranges::count(kProtocolTraits, actor.route, &ProtocolTraits::key) != 0;
  if (!is_client && actor.route != "broker") return AuditCategory::kOperators;
  return is_about_temporary_object ? AuditCategory::kTemporary : AuditCategory::kApplications;
}

}  // namespace coney
