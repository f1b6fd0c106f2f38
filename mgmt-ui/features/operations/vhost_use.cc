// GET /api/coney/vhost-use: what each vhost stores and publishes, as its limits count it.

#include <boost/json.hpp>

#include "mgmt-ui/features/operations/route_list.h"
#include "mgmt-ui/http/listing/listing.h"

namespace coney::management {
namespace {

Reply list_vhost_use(Call& call) {
  std::vector<boost::json::object> rows;
  for (const Vhost* vhost : call.directory.vhosts()) {
    const std::string& name = vhost->record->name;
    if (!call.monitors(name)) continue;
    const auto meter = call.services.meter_of(name);
    rows.push_back({{"vhost", name},
                    {"stored_bytes", meter->stored()},
                    {"max_stored_bytes", meter->quota().stored_bytes},
                    {"publish_rate", meter->rate()},
                    {"max_publish_rate", meter->quota().publish_rate}});
  }
  return list(call.request, std::move(rows));
}

}  // namespace

void add_vhost_use(RouteTable& table) {
  table.add("/api/coney/vhost-use", {get(Need::kManagement, list_vhost_use)});
}

}  // namespace coney::management
