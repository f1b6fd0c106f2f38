#include "mgmt-ui/rabbitmq/resources/declaring.h"

#include "broker/access/rules/declare_rules.h"
#include "mgmt-ui/base/body/json_body.h"
#include "mgmt-ui/http/routing/call_requester.h"
#include "mgmt-ui/http/routing/forwarding.h"

namespace coney::management {

std::string_view exchange_name(std::string_view in_path) {
  return in_path == "amq.default" ? std::string_view() : in_path;
}

Answer access_refused() {
  return not_authorised("Access refused.");
}

std::optional<NodeNumber> node_in_body(const Call& call) {
  auto body = JsonBody::parse(call.request);
  const auto node = body && call.vhost() ? body->optional_text("node") : std::nullopt;
  return node ? other_node(call, *node) : std::nullopt;
}

std::optional<Answer> check_node_in_body(const Call& call, JsonBody& body) {
  const auto node = body.optional_text("node");
  if (body.faults().any()) return bad_request(body.faults());
  if (!node || *node == call.config().node_name || other_node(call, *node)) return std::nullopt;
  return bad_request(boost::json::string("Node " + *node + " is not a cluster member"));
}

std::optional<Answer> check_queue_declare(const Call& call, QueueRecord& record) {
  const Vhost* vhost = call.directory.find_vhost(record.vhost);
  if (!vhost) return not_found("vhost_not_found");
  if (!call.may_use_queue(record.vhost, Access::kConfigure, record.name)) return access_refused();
  CallRequester requester(call);
  if (vhost->find_queue(record.name)) {
    complete_redeclared_queue(requester, record);
    return std::nullopt;
  }
  const MaybeError error = check_new_queue(requester, record, false);
  return error ? std::optional(error_answer(*error)) : std::nullopt;
}

}  // namespace coney::management
