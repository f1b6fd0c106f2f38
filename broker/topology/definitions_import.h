#pragma once
// Definitions of a file or a request into the topology: RabbitMQ's merge. Users, permissions,
// policies and parameters replace those of the same name, users and vhosts but for limits that are
// not named, vhosts but for protection from deletion; exchanges, queues and bindings that exist
// stay. An exchange of a type that this broker does not have is left out with its bindings.

#include <optional>
#include <string>
#include <vector>

#include "broker/topology/topology_state.h"

namespace coney {

// Sentences: what was left out, and what does nothing here.
using ImportWarnings = std::vector<std::string>;

// Applies to `state`. A fault, a sentence, leaves a part applied: the caller has to roll back.
std::optional<std::string> apply_definitions(TopologyState& state, const Definitions& definitions,
                                             ImportWarnings& warnings);
// That with commit, all or nothing; the log has the warnings.
std::optional<std::string> import_definitions(TopologyState& state, const Definitions& definitions);
void log_warnings(const ImportWarnings& warnings);

// A new vhost, with the exchanges that every one has and what the configuration gives it, or new
// properties of one that exists.
void put_vhost(TopologyState& state, const VhostRecord& record);

// RabbitMQ keeps the limits of a vhost in a parameter, which stays with an empty value when its
// last limit is deleted. Coney keeps limits in the vhost's record, and stores only that empty
// parameter. This function stores or removes it. REQUIRES: the vhost exists.
void mark_limits_as_emptied(TopologyState& state, const std::string& vhost, bool are_emptied);

// What the import would be refused for, tried on a copy of what exists. For any thread.
std::optional<std::string> try_import(Definitions have, const Definitions& want,
                                      ImportWarnings& warnings);

}  // namespace coney
