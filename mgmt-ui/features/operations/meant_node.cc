#include "mgmt-ui/features/operations/meant_node.h"

#include <boost/json.hpp>

#include "mgmt-ui/base/body/json_body.h"

namespace coney::management {

std::optional<Answer> another_is_meant(const Call& call) {
  auto body = JsonBody::parse(call.request);
  if (!body) return body.error();
  const std::string name = body->text("node");
  if (!body->faults().any() && name != call.config().node_name) {
    body->faults().report("/node", boost::json::string("this is " + call.config().node_name));
  }
  if (body->faults().any()) return bad_request(body->faults());
  return std::nullopt;
}

}  // namespace coney::management
