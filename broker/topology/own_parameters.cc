#include "broker/topology/own_parameters.h"

#include <fmt/format.h>

#include <random>

namespace coney {

Definitions missing_own_parameters(const Catalog& catalog) {
  Definitions missing;
  const auto provide = [&](std::string_view name, std::string value) {
    if (catalog.global_parameters().contains(name)) return;
    missing.global_parameters.push_back({std::string(name), std::move(value)});
  };
  std::random_device random;
  provide(kClusterIdParameter,
          fmt::format(R"("rabbitmq-cluster-id-{:08x}{:08x}{:08x}")", random(), random(), random()));
  provide(kClusterTagsParameter, "[]");
  return missing;
}

}  // namespace coney
