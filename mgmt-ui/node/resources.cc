#include "mgmt-ui/node/resources.h"

#include "mgmt-ui/features/alerts/route_list.h"
#include "mgmt-ui/features/audit/route_list.h"
#include "mgmt-ui/features/backup/route_list.h"
#include "mgmt-ui/features/dashboard/route_list.h"
#include "mgmt-ui/features/findings/route_list.h"
#include "mgmt-ui/features/history/route_list.h"
#include "mgmt-ui/features/messages/browse/route_list.h"
#include "mgmt-ui/features/messages/inbox/route_list.h"
#include "mgmt-ui/features/messages/replay/route_list.h"
#include "mgmt-ui/features/messages/route_list.h"
#include "mgmt-ui/features/messages/search/route_list.h"
#include "mgmt-ui/features/messages/watch/route_list.h"
#include "mgmt-ui/features/moving/route_list.h"
#include "mgmt-ui/features/mqtt/route_list.h"
#include "mgmt-ui/features/operations/route_list.h"
#include "mgmt-ui/features/streams/route_list.h"
#include "mgmt-ui/rabbitmq/resources/resources.h"

namespace coney::management {

RouteTable all_routes() {
  RouteTable table;
  add_routes_of_alerts(table);
  add_audit(table);
  add_routes_of_backup(table);
  add_routes_of_dashboard(table);
  add_routes_of_findings(table);
  add_history(table);
  add_routes_of_browse(table);
  add_routes_of_messages(table);
  add_failed_messages(table);
  add_routes_of_replay(table);
  add_searches(table);
  add_watches(table);
  add_routes_of_mqtt(table);
  add_routes_of_moving(table);
  add_routes_of_operations(table);
  add_routes_of_streams(table);
  add_routes_of_rabbitmq(table);
  add_pages(table);
  return table;
}

}  // namespace coney::management
