#pragma once
// Permissions within a user's own entry, in definitions and in requests, as RabbitMQ takes them for
// users that are new: {"vhost": {"configure": "", "write": "", "read": ""}}.

#include <string>
#include <vector>

#include "broker/topology/definitions/json_object_reader.h"
#include "persistence/definitions/records.h"

namespace coney {

// What is missing is reported to the reader's errors.
std::vector<PermissionRecord> first_permissions(const JsonObjectReader& vhosts,
                                                const std::string& user);

}  // namespace coney
