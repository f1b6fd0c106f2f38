#pragma once
// The routes of this folder. Each function adds the paths of one resource to the table.

#include "mgmt-ui/http/routing/route_table.h"

namespace coney::management {

void add_delayed(RouteTable& table);
void add_publish(RouteTable& table);
void add_queue_messages(RouteTable& table);

inline void add_routes_of_messages(RouteTable& table) {
  add_delayed(table);
  add_publish(table);
  add_queue_messages(table);
}

}  // namespace coney::management
