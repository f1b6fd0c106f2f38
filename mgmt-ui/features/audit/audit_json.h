#pragma once
// From an event to an entry without secrets, and from an entry to JSON. Pure.

#include <boost/json/object.hpp>

#include "broker/model/trace/audit_event.h"

namespace coney::management {

// All texts of the entry are UTF-8 of bounded length. The caller adds origin, sequence, time and
// node.
AuditEntry entry_of(const AuditEvent& event);
boost::json::object audit_row(const AuditEntry& entry);

}  // namespace coney::management
