#pragma once
// The routes of this folder. Each function adds the paths of one resource to the table.

#include "mgmt-ui/http/routing/route_table.h"

namespace coney::management {

void add_browse(RouteTable& table);
void add_move_messages(RouteTable& table);
void add_remove_messages(RouteTable& table);
void add_unacked(RouteTable& table);

inline void add_routes_of_browse(RouteTable& table) {
  add_browse(table);
  add_move_messages(table);
  add_remove_messages(table);
  add_unacked(table);
}

}  // namespace coney::management
