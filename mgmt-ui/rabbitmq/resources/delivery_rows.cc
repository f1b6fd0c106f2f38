#include "mgmt-ui/rabbitmq/resources/delivery_rows.h"

#include "broker/topology/definitions/argument_json.h"
#include "mgmt-ui/views/stats/statistics.h"

namespace coney::management {

namespace json = boost::json;

namespace {

json::value holder_row(const Call& call, const CatalogQueue& queue, const GroupReport& group) {
  for (const auto& consumer : call.services.statistics().tables().consumers_of(queue.id)) {
    if (consumer.key == group.holder)
      return {{"consumer_tag", json_text(consumer.facts->tag)},
              {"connection_name", json_text(consumer.connection->facts->name)}};
  }
  return nullptr;
}

json::array group_rows(const Call& call, const CatalogQueue& queue, const DeliveryReport& report) {
  if (report.notable_groups.empty()) return {};
  const bool may_read = call.may_use_queue(queue.record->vhost, Access::kRead, queue.record->name);
  const std::uint64_t now = call.services.statistics().now();
  json::array rows;
  for (const GroupReport& group : report.notable_groups) {
    rows.push_back(
        {{"key", may_read && !group.key.empty() ? json::value(json_text(group.key)) : nullptr},
         {"messages", group.messages},
         {"in_flight", group.in_flight},
         {"blocked_ms",
          group.blocked_at != 0 ? json::value(now - std::min(now, group.blocked_at)) : nullptr},
         {"awaits_retry", group.awaits_retry},
         {"holder", holder_row(call, queue, group)}});
  }
  return rows;
}

}  // namespace

json::object delivery_row(const Call& call, const CatalogQueue& queue,
                          const DeliveryReport& report) {
  constexpr const auto& kHorizons = DeliveryReport::kHorizons;
  json::array due;
  for (std::size_t n = 0; n != report.due.size(); ++n)
    due.push_back(
        {{"until",
          n < kHorizons.size() ? json::value(report.measured_at + kHorizons.at(n)) : nullptr},
         {"messages", report.due[n]}});
  return {{"holds_back", report.holds_back},
          {"index_full", report.is_full},
          {"group_count", report.groups},
          {"groups", group_rows(call, queue, report)},
          {"next_due_at", report.next_due_at != 0 ? json::value(report.next_due_at) : nullptr},
          {"due", std::move(due)}};
}

}  // namespace coney::management
