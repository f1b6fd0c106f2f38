#include <boost/json.hpp>

#include "mgmt-ui/features/operations/route_list.h"
#include "mgmt-ui/http/listing/listing.h"
#include "mgmt-ui/http/routing/forwarding.h"
#include "mgmt-ui/views/health/node_views.h"
#include "mgmt-ui/views/stats/statistics.h"

// GET /api/coney/alarms: what blocks publishers now, for every user. Monitoring systems ask
// /api/health/checks/alarms, whose status is the answer.

namespace coney::management {

namespace json = boost::json;

namespace {

// `raised`: on other nodes.
Answer all_alarms(const Call& call, std::vector<json::object> raised) {
  const AlarmState alarms = call.services.alarms();
  const ResourceStatus& resources = call.services.statistics().node().last().resources;
  const auto add = [&](const char* resource, std::uint64_t amount, std::uint64_t limit) {
    raised.push_back(view_row(AlarmView{resource, call.config().node_name, amount, limit}));
  };
  if (alarms.memory) add(AlarmView::kMemory, resources.memory_used, resources.memory_limit);
  if (alarms.disk) add(AlarmView::kDisk, resources.disk_free, resources.disk_free_limit);
  return list(call.request, std::move(raised));
}

Reply list_alarms(Call& call) {
  return all_alarms(call, rows_in(call.others));
}

NodeRequest all_of_them(const Call& call) {
  return get_request(call, call.request.path);
}

}  // namespace

void add_alarms(RouteTable& table) {
  table.add("/api/coney/alarms", {at_all_nodes(get(Need::kManagement, list_alarms), all_of_them)});
}

}  // namespace coney::management
