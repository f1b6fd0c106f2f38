#pragma once
// What overview and nodes say of this broker that never changes while it runs.

#include <boost/json.hpp>

#include "broker/config/config.h"
#include "mgmt-ui/http/routing/call.h"

namespace coney::management {

boost::json::array exchange_types();
boost::json::array auth_mechanisms(const Config& config);
boost::json::array listeners(const Call& call);
boost::json::array contexts(const Call& call, bool with_node);
// rabbitmq_version, product_name, ... and those of Erlang, of which there is none.
void put_versions(const Config& config, boost::json::object& to);

// Whether as many nodes have joined as `target_cluster_size_hint` says. As in RabbitMQ, they need
// not be running.
inline bool has_target_cluster_size(const Call& call) {
  const std::size_t size = std::max<std::size_t>(call.catalog().nodes().size(), 1);
  return call.services.app() == Services::App::kRunning && size >= call.config().cluster.size_hint;
}

}  // namespace coney::management
