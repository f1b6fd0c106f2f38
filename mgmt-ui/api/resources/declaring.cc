#include "mgmt-ui/api/resources/declaring.h"

#include "broker/rules/declare_rules.h"
#include "mgmt-ui/api/routing/call_requester.h"

namespace coney::management {

std::string_view exchange_name(std::string_view in_path) {
  return in_path == "amq.default" ? std::string_view() : in_path;
}

Answer access_refused() {
  return not_authorised("Access refused.");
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
