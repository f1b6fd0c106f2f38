#pragma once
// Represents a whole catalog as changes, for a node that is too far behind the log. Pure.

#include "broker/topology/catalog.h"
#include "broker/topology/change.h"

namespace coney {

// Returns the changes that rebuild the catalog when they are applied in order to an empty catalog.
Changes everything_in(const Catalog& catalog);

// Returns the changes that turn the catalog `present` into the catalog `wanted`. Both arguments are
// results of everything_in(). The current queue locations are kept.
Changes difference(const Changes& present, const Changes& wanted);

}  // namespace coney
