#pragma once
// What exists, as definitions: for exports and for comparing with a file.

#include "broker/topology/catalog.h"
#include "broker/topology/definitions/definition_records.h"

namespace coney {

// Each list sorted by its key, byte by byte, but an exchange's bindings in the order in which they
// were made, so that an import makes them in this order; without the default exchanges and without
// exclusive queues and the bindings to them. Transient exchanges and queues are in it.
Definitions definitions_of(const Catalog& catalog);

// The same in two steps: the first takes what there is at one moment, some 100 ns for each object,
// on the catalog's thread; the second, which takes longer, may be done on any other. Exclusive
// queues are still among them.
DefinitionRecords records_of(const Catalog& catalog);
void arrange(DefinitionRecords& records);

}  // namespace coney
