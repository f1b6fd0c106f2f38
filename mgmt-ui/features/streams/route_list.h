#pragma once
// The routes of this folder. Each function adds the paths of one resource to the table.

#include "mgmt-ui/http/routing/route_table.h"

namespace coney::management {

void add_stream_clients(RouteTable& table);
void add_stream_details(RouteTable& table);
void add_stream_groups(RouteTable& table);
void add_stream_list(RouteTable& table);
void add_stream_offsets(RouteTable& table);
void add_super_streams(RouteTable& table);

inline void add_routes_of_streams(RouteTable& table) {
  add_stream_clients(table);
  add_stream_details(table);
  add_stream_groups(table);
  add_stream_list(table);
  add_stream_offsets(table);
  add_super_streams(table);
}

}  // namespace coney::management
