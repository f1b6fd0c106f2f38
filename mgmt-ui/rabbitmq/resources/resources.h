#pragma once
// The routes of this folder. Each function adds the paths of one resource to the table.

#include "mgmt-ui/http/routing/route_table.h"

namespace coney::management {

void add_aliveness(RouteTable& table);
void add_auth(RouteTable& table);
void add_bindings(RouteTable& table);
void add_bridges(RouteTable& table);
void add_channels(RouteTable& table);
void add_cluster_name(RouteTable& table);
void add_connections(RouteTable& table);
void add_stream_connections(RouteTable& table);
void add_consumers(RouteTable& table);
void add_definitions(RouteTable& table);
void add_exchanges(RouteTable& table);
void add_feature_flags(RouteTable& table);
void add_global_parameters(RouteTable& table);
void add_health(RouteTable& table);
void add_login(RouteTable& table);
void add_nodes(RouteTable& table);
void add_overview(RouteTable& table);
void add_parameters(RouteTable& table);
void add_permissions(RouteTable& table);
void add_policies(RouteTable& table);
void add_queues(RouteTable& table);
void add_quorum(RouteTable& table);
void add_topic_permissions(RouteTable& table);
void add_user_limits(RouteTable& table);
void add_users(RouteTable& table);
void add_vhost_limits(RouteTable& table);
void add_vhosts(RouteTable& table);
void add_whoami(RouteTable& table);

// The handler of DELETE for a queue, whose path is with those of queues.cc.
Handler queue_deletion();

inline void add_routes_of_rabbitmq(RouteTable& table) {
  add_aliveness(table);
  add_auth(table);
  add_bindings(table);
  add_bridges(table);
  add_channels(table);
  add_cluster_name(table);
  add_connections(table);
  add_stream_connections(table);
  add_consumers(table);
  add_definitions(table);
  add_exchanges(table);
  add_feature_flags(table);
  add_global_parameters(table);
  add_health(table);
  add_login(table);
  add_nodes(table);
  add_overview(table);
  add_parameters(table);
  add_permissions(table);
  add_policies(table);
  add_queues(table);
  add_quorum(table);
  add_topic_permissions(table);
  add_user_limits(table);
  add_users(table);
  add_vhost_limits(table);
  add_vhosts(table);
  add_whoami(table);
}

}  // namespace coney::management
