// Makes versions of a catalog as the topology does.
#pragma once

#include "broker/topology/catalog.h"

namespace coney::test {

inline CatalogUpdate update_of(const Catalog& before, Changes changes) {
  CatalogUpdate update{std::move(changes), before};
  for (const Change& change : update.changes) update.catalog.apply(change);
  return update;
}

}  // namespace coney::test
