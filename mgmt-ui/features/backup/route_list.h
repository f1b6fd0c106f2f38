#pragma once
// The routes of this folder. Each function adds the paths of one resource to the table.

#include "mgmt-ui/http/routing/route_table.h"

namespace coney::management {

void add_backups(RouteTable& table);
void add_storage(RouteTable& table);

inline void add_routes_of_backup(RouteTable& table) {
  add_backups(table);
  add_storage(table);
}

}  // namespace coney::management
