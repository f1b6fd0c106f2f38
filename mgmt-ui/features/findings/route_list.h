#pragma once
// The routes of this folder. Each function adds the paths of one resource to the table.

#include "mgmt-ui/http/routing/route_table.h"

namespace coney::management {

void add_trends(RouteTable& table);
void add_unroutable(RouteTable& table);

inline void add_routes_of_findings(RouteTable& table) {
  add_trends(table);
  add_unroutable(table);
}

}  // namespace coney::management
