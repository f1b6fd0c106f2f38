#include "broker/config/keys/keys.h"

#include <vector>

namespace coney {

std::span<const ConfigKey> config_keys() {
  static const std::vector<ConfigKey> kAll = [] {
    std::vector<ConfigKey> all;
    for (const auto part :
         {listener_keys(),   tls_keys(),        connection_keys(),    access_keys(),
          login_keys(),      definition_keys(), vhost_default_keys(), queue_keys(),
          management_keys(), web_keys(),        logging_keys(),       node_keys(),
          cluster_keys(),    shovel_keys(),     amqp10_keys(),        mqtt_keys(),
          stomp_keys(),      stream_keys(),     websocket_keys(),     refused_keys()}) {
      all.insert(all.end(), part.begin(), part.end());
    }
    return all;
  }();
  return kAll;
}

}  // namespace coney
