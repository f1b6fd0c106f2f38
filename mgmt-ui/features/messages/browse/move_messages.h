#pragma once
// What requests have in common that take the ready messages of a queue elsewhere.

#include "mgmt-ui/base/body/json_body.h"
#include "mgmt-ui/features/messages/browse/mover.h"
#include "mgmt-ui/http/routing/call.h"

namespace coney::management {

// Why the caller may not; `queue` null: there is none.
std::optional<Answer> check_move_source(const Call& call, const CatalogQueue* queue);

struct MoveRequest {
  Mover::Order order;
  std::shared_ptr<const MessageFilter> filter;
};
// The query, and `count` and `dry_run` of the body, which gets the faults.
MoveRequest read_move(const Call& call, JsonBody& body);
// The route of a message that the caller may not move, or not until a backend has answered.
MoveRoute refused_route(const Call& call);
// If messages are moved, `event` goes to the audit log with the caller, the vhost and their number.
Reply start_move(Call& call, const CatalogQueue& source, const MoveRequest& request,
                 const AuditEvent& event, const Mover::Route& route);

}  // namespace coney::management
