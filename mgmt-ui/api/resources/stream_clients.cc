#include <boost/json.hpp>

#include "mgmt-ui/api/listing/listing.h"
#include "mgmt-ui/api/resources/queue_use.h"
#include "mgmt-ui/api/resources/resources.h"

// The clients of RabbitMQ's stream protocol. Coney does not speak that protocol, so the lists are
// empty. Clients that read streams over AMQP are listed with all other AMQP clients.

namespace coney::management {
namespace {

Reply list_stream_clients(Call& call) {
  return list(call.request, std::vector<boost::json::object>());
}

Reply list_stream_clients_of_vhost(Call& call) {
  return call.vhost() ? list_stream_clients(call) : no_such_object();
}

Reply list_publishers_of_stream(Call& call) {
  return queue_of_path(call) ? list_stream_clients(call) : no_such_object();
}

}  // namespace

void add_stream_clients(RouteTable& table) {
  const Operation all = get(Need::kManagement, list_stream_clients);
  const Operation of_vhost = monitored(get(Need::kManagement, list_stream_clients_of_vhost));
  table.add("/api/stream/connections", {all});
  table.add("/api/stream/connections/{vhost}", {of_vhost});
  table.add("/api/stream/consumers", {all});
  table.add("/api/stream/consumers/{vhost}", {of_vhost});
  table.add("/api/stream/publishers", {all});
  table.add("/api/stream/publishers/{vhost}", {of_vhost});
  table.add("/api/stream/publishers/{vhost}/{name}",
            {monitored(get(Need::kManagement, list_publishers_of_stream))});
}

}  // namespace coney::management
