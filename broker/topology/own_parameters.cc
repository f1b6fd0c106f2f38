#include "broker/topology/own_parameters.h"

#include <fmt/format.h>

#include <boost/json/serialize.hpp>
#include <random>

#include "broker/topology/definitions/argument_json.h"
#include "broker/topology/placement.h"

namespace coney {

Definitions missing_own_parameters(const Catalog& catalog, const Config& config) {
  Definitions missing;
  missing.global_parameters = changed_placement(catalog, config.node_name, config.placement);
  const auto provide = [&](std::string_view name, std::string value) {
    if (catalog.global_parameters().contains(name)) return;
    missing.global_parameters.push_back({std::string(name), std::move(value)});
  };
  std::random_device random;
  provide(kClusterIdParameter,
          fmt::format(R"("rabbitmq-cluster-id-{:08x}{:08x}{:08x}")", random(), random(), random()));
  const std::string tags = boost::json::serialize(json_texts(config.cluster_tags));
  const auto known = catalog.global_parameters().find(kClusterTagsParameter);
  if (config.cluster_tags.empty()) {
    provide(kClusterTagsParameter, "[]");
  } else if (known == catalog.global_parameters().end() || known->second->value != tags) {
    missing.global_parameters.push_back({std::string(kClusterTagsParameter), tags});
  }
  return missing;
}

}  // namespace coney
