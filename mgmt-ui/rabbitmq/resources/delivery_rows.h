// The field `delivery` of a queue: what its groups, rate and delivery times hold back.
#pragma once

#include <boost/json/object.hpp>

#include "broker/model/stats/delivery_report.h"
#include "mgmt-ui/rabbitmq/resources/rows.h"

namespace coney::management {

// The keys of groups are a part of the messages, so they need the permission to read the queue.
boost::json::object delivery_row(const Call& call, const CatalogQueue& queue,
                                 const DeliveryReport& report);

}  // namespace coney::management
