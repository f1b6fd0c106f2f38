#pragma once
// Single definitions as they stand in an export, including their secrets. Pure. They are defined in
// definitions_export.cc.

#include <boost/json/fwd.hpp>

#include "persistence/definitions/records.h"

namespace coney {

boost::json::object to_json(const VhostRecord& vhost);
boost::json::object to_json(const UserRecord& user);
boost::json::object to_json(const PermissionRecord& permission);
boost::json::object to_json(const TopicPermissionRecord& permission);
boost::json::object to_json(const ExchangeRecord& exchange);
boost::json::object to_json(const QueueRecord& queue);
boost::json::object to_json(const BindingRecord& binding);
boost::json::object to_json(const PolicyRecord& policy);
boost::json::object to_json(const ParameterRecord& one);
boost::json::object to_json(const GlobalParameterRecord& parameter);

}  // namespace coney
