#include "broker/topology/cluster_name.h"

#include <boost/json.hpp>

#include "mgmt-ui/base/body/json_body.h"
#include "mgmt-ui/http/listing/listing.h"
#include "mgmt-ui/rabbitmq/resources/resources.h"

namespace coney::management {

namespace json = boost::json;

namespace {

Reply show_name(Call& call) {
  return show(call.request, {{"name", cluster_name(call.catalog(), call.config())}});
}

Reply put_name(Call& call) {
  auto body = JsonBody::parse(call.request);
  if (!body) return body.error();
  const std::string name = body->text("name");
  if (body->faults().any()) return bad_request(body->faults());
  return carry_out(call,
                   PutGlobalParameter{{kClusterNameParameter, json::serialize(json::string(name))}},
                   [](const TopologyAnswer&) { return no_content(); });
}

}  // namespace

void add_cluster_name(RouteTable& table) {
  table.add("/api/cluster-name",
            {get(Need::kManagement, show_name), put(Need::kAdministrator, put_name)});
}

}  // namespace coney::management
