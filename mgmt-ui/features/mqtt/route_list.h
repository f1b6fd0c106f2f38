#pragma once
// The routes of this folder. Each function adds the paths of one resource to the table.

#include "mgmt-ui/http/routing/route_table.h"

namespace coney::management {

void add_mqtt_clients(RouteTable& table);
void add_retained(RouteTable& table);

inline void add_routes_of_mqtt(RouteTable& table) {
  add_mqtt_clients(table);
  add_retained(table);
}

}  // namespace coney::management
