#pragma once
// The routes of this folder. Each function adds the paths of one resource to the table.

#include "mgmt-ui/http/routing/route_table.h"

namespace coney::management {

void add_move_in(RouteTable& table);
void add_whole_move(RouteTable& table);

inline void add_routes_of_moving(RouteTable& table) {
  add_move_in(table);
  add_whole_move(table);
}

}  // namespace coney::management
