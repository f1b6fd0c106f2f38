#pragma once
// The routes of this folder. Each function adds the paths of one resource to the table.

#include "mgmt-ui/http/routing/route_table.h"

namespace coney::management {

void add_dead_letters(RouteTable& table);
void add_replays(RouteTable& table);

inline void add_routes_of_replay(RouteTable& table) {
  add_dead_letters(table);
  add_replays(table);
}

}  // namespace coney::management
