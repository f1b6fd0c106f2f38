#pragma once
// The routes of this folder. Each function adds the paths of one resource to the table.

#include "mgmt-ui/http/routing/route_table.h"

namespace coney::management {

void add_alerts(RouteTable& table);
void add_finding_history(RouteTable& table);
void add_findings(RouteTable& table);

inline void add_routes_of_alerts(RouteTable& table) {
  add_alerts(table);
  add_finding_history(table);
  add_findings(table);
}

}  // namespace coney::management
