#include <boost/json.hpp>

#include "broker/base/log/log.h"
#include "mgmt-ui/base/body/json_body.h"
#include "mgmt-ui/base/body/majority_loss.h"
#include "mgmt-ui/features/operations/meant_node.h"
#include "mgmt-ui/features/operations/route_list.h"
#include "mgmt-ui/http/routing/change_log.h"
#include "mgmt-ui/rabbitmq/resources/surveyed.h"

// Stopping and starting a node: its process, or what RabbitMQ calls its app, which is all that
// serves clients. The node is named, so that nobody stops another than they mean. An answer may be
// cut off by what it announces: who asks looks at /api/coney/node.

namespace coney::management {

namespace json = boost::json;

namespace {

void tell(const Call& call, std::string_view what) {
  log::notice(log::Category::kDefault, "{} {}", who(call.caller, call.request.peer), what);
}

Reply stop_node(Call& call) {
  if (auto answer = another_is_meant(call)) return std::move(*answer);
  tell(call, "stops the node");
  call.services.stop_node();
  return no_content();
}

Reply stop_app(Call& call) {
  if (auto answer = another_is_meant(call)) return std::move(*answer);
  tell(call, "stops the app");
  call.services.stop_app();
  return no_content();
}

Reply start_app(Call& call) {
  if (auto answer = another_is_meant(call)) return std::move(*answer);
  tell(call, "starts the app");
  call.services.start_app();
  return no_content();
}

// None: nothing serves clients here.
std::optional<Answer> is_in_use(const Call& call) {
  if (call.services.app() == Services::App::kStopped) return std::nullopt;
  return error_answer(409, "wrong_state",
                      "this command requires the 'rabbit' app to be stopped on the target node. "
                      "Stop it with 'rabbitmqctl stop_app'.");
}

Answer answer_to(const std::optional<std::string>& failure) {
  return failure ? error_answer(500, "internal_error", json::string(*failure)) : no_content();
}

// A node whose files are damaged must still be able to reset, so that is no error.
template <auto find_losses>
Reply show_losses(Call& call) {
  if (auto answer = is_in_use(call)) return std::move(*answer);
  const auto found = (call.services.*find_losses)();
  if (const auto* losses = std::get_if<QueueLosses>(&found)) return losses_answer(*losses);
  return json_answer(json::object{{"unknown", std::get<std::string>(found)}});
}

Reply reset_node(Call& call) {
  if (auto answer = another_is_meant(call)) return std::move(*answer);
  if (auto answer = is_in_use(call)) return std::move(*answer);
  auto body = JsonBody::parse(call.request);
  const bool if_safe = body && body->flag("if_safe", false);
  if (body && body->faults().any()) return bad_request(body->faults());
  const auto found = call.services.losses_of_reset();
  const auto* failure = std::get_if<std::string>(&found);
  if (if_safe && failure) return answer_to(*failure);
  const QueueLosses losses = failure ? QueueLosses() : std::get<QueueLosses>(found);
  if (if_safe && !losses.empty()) return refusal_of_losses(losses);
  tell(call, "resets the node");
  return answer_to(call.services.reset(body && body->flag("force", false), call.actor(), losses));
}

Reply join_cluster(Call& call) {
  if (auto answer = another_is_meant(call)) return std::move(*answer);
  if (auto answer = is_in_use(call)) return std::move(*answer);
  auto body = JsonBody::parse(call.request);
  if (!body) return body.error();
  const std::string member = body->text("member");
  if (body->faults().any()) return bad_request(body->faults());
  tell(call, "joins the node to the cluster of " + member);
  return answer_to(call.services.join_cluster(member, call.actor()));
}

Reply show_majority(Call& call) {
  if (auto answer = is_in_use(call)) return std::move(*answer);
  auto found = call.services.look_at_majority();
  if (const auto* failure = std::get_if<std::string>(&found)) return answer_to(*failure);
  return json_answer(majority_loss_json(std::get<MajorityLoss>(found)));
}

Reply recover_majority(Call& call) {
  if (auto answer = another_is_meant(call)) return std::move(*answer);
  if (auto answer = is_in_use(call)) return std::move(*answer);
  tell(call, "forces the node to continue without the other nodes of its cluster");
  return answer_to(call.services.recover_majority());
}

}  // namespace

void add_node_life(RouteTable& table) {
  table.add("/api/coney/stop", {post(Need::kAdministrator, stop_node)});
  table.add("/api/coney/stop-app", {post(Need::kAdministrator, stop_app)});
  table.add("/api/coney/start-app", {post(Need::kAdministrator, start_app)});
  table.add("/api/coney/reset", {get(Need::kAdministrator, show_losses<&Services::losses_of_reset>),
                                 post(Need::kAdministrator, reset_node)});
  table.add("/api/coney/join-cluster",
            {get(Need::kAdministrator, show_losses<&Services::losses_of_join>),
             post(Need::kAdministrator, join_cluster)});
  table.add("/api/coney/majority", {get(Need::kAdministrator, show_majority),
                                    post(Need::kAdministrator, recover_majority)});
}

}  // namespace coney::management
