#pragma once
// The routes of RabbitMQ's API and of all features.

#include "mgmt-ui/http/routing/route_table.h"

namespace coney::management {

RouteTable all_routes();
// The pages that list these routes.
void add_pages(RouteTable& table);

}  // namespace coney::management
