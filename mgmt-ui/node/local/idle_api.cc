#include "mgmt-ui/node/local/idle_api.h"

#include <boost/asio/post.hpp>

#include "broker/base/log/log.h"
#include "mgmt-ui/features/operations/route_list.h"
#include "mgmt-ui/node/local/local_door.h"
#include "mgmt-ui/rabbitmq/resources/resources.h"

namespace coney::management {
namespace {

RouteTable idle_routes() {
  RouteTable table;
  add_coney_node(table);
  add_node_life(table);
  return table;
}

}  // namespace

IdleApi::IdleApi(Services& services)
    : loop_(std::make_unique<boost::asio::io_context>(1)),
      api_(directory_, services, idle_routes()),
      http_(*loop_, api_) {}

void IdleApi::serve(LocalDoor& door) {
  const auto failure = door.open([this](FileDescriptor socket, Peer peer) {
    auto held = std::make_shared<FileDescriptor>(std::move(socket));
    boost::asio::post(*loop_, [this, held, peer = std::move(peer)] {
      http_.serve(std::move(*held), peer, nullptr);
    });
  });
  if (failure) log::error(log::Category::kDefault, "{}", *failure);
}

}  // namespace coney::management
