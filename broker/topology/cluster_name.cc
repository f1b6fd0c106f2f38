#include "broker/topology/cluster_name.h"

#include <boost/json.hpp>

namespace coney {

std::string cluster_name(const Catalog& catalog, const Config& config) {
  const auto& parameters = catalog.global_parameters();
  if (const auto found = parameters.find(kClusterNameParameter); found != parameters.end()) {
    boost::system::error_code error;
    const auto value = boost::json::parse(found->second->value, error);
    if (!error && value.is_string()) return std::string(value.get_string());
  }
  const auto& nodes = catalog.nodes();
  const bool is_given = !config.cluster_name.empty() && config.cluster_name != config.node_name;
  if (is_given) return config.cluster_name;
  return nodes.empty() ? config.node_name : nodes.begin()->second->name;
}

}  // namespace coney
