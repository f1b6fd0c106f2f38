#pragma once
// The routes of this folder. Each function adds the paths of one resource to the table.

#include "mgmt-ui/http/routing/route_table.h"

namespace coney::management {

void add_alarms(RouteTable& table);
void add_vhost_use(RouteTable& table);
void add_coney_node(RouteTable& table);
void add_config(RouteTable& table);
void add_consumer_cancel(RouteTable& table);
void add_departure(RouteTable& table);
void add_effective_arguments(RouteTable& table);
void add_histograms(RouteTable& table);
void add_live_settings(RouteTable& table);
void add_log_stream(RouteTable& table);
void add_login_backends(RouteTable& table);
void add_maintenance(RouteTable& table);
void add_node_life(RouteTable& table);
void add_pause(RouteTable& table);
void add_plugins(RouteTable& table);
void add_policy_simulation(RouteTable& table);
void add_replication(RouteTable& table);
void add_without_effect(RouteTable& table);

inline void add_routes_of_operations(RouteTable& table) {
  add_alarms(table);
  add_vhost_use(table);
  add_coney_node(table);
  add_config(table);
  add_consumer_cancel(table);
  add_departure(table);
  add_effective_arguments(table);
  add_histograms(table);
  add_live_settings(table);
  add_log_stream(table);
  add_login_backends(table);
  add_maintenance(table);
  add_node_life(table);
  add_pause(table);
  add_plugins(table);
  add_policy_simulation(table);
  add_replication(table);
  add_without_effect(table);
}

}  // namespace coney::management
