#pragma once
// The routes of this folder. Each function adds the paths of one resource to the table.

#include "mgmt-ui/http/routing/route_table.h"

namespace coney::management {

void add_dashboard(RouteTable& table);
void add_events(RouteTable& table);
void add_live(RouteTable& table);
void add_oauth_login(RouteTable& table);
void add_own_permissions(RouteTable& table);

inline void add_routes_of_dashboard(RouteTable& table) {
  add_dashboard(table);
  add_events(table);
  add_live(table);
  add_oauth_login(table);
  add_own_permissions(table);
}

}  // namespace coney::management
