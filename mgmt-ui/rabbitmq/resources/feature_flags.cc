#include <boost/json.hpp>

#include "mgmt-ui/http/listing/listing.h"
#include "mgmt-ui/rabbitmq/resources/resources.h"

// What tools ask for before they use a feature. There is nothing to switch: every flag is
// enabled, and what is deprecated in RabbitMQ and works here is permitted by default.

namespace coney::management {

namespace json = boost::json;

namespace {

struct Feature {
  const char* name;
  const char* description;
};

constexpr const char* kOnlyListed = "Listed for RabbitMQ's tools; it has no effect in Coney";

// These are the flags of RabbitMQ 4.3.
constexpr Feature kFeatures[] = {
    {"classic_mirrored_queue_version", kOnlyListed},
    {"classic_queue_type_delivery_support", kOnlyListed},
    {"detailed_queues_endpoint", "All fields of queues at /api/queues/detailed"},
    {"direct_exchange_routing_v2", "Direct exchanges route with a single lookup"},
    {"drop_unroutable_metric", "Dropped unroutable messages are counted"},
    {"empty_basic_get_metric", "Empty basic.get calls are counted"},
    {"feature_flags_v2", kOnlyListed},
    {"implicit_default_bindings", "Bindings of the default exchange are not stored"},
    {"khepri_db", kOnlyListed},
    {"listener_records_in_ets", kOnlyListed},
    {"maintenance_mode_status", "Nodes can be drained and revived"},
    {"message_containers", kOnlyListed},
    {"message_containers_deaths_v2", kOnlyListed},
    {"quorum_queue", "Queues of type quorum"},
    {"quorum_queue_non_voters", kOnlyListed},
    {"rabbit_exchange_type_local_random", "Exchanges of type x-local-random"},
    {"rabbitmq_4.0.0", kOnlyListed},
    {"rabbitmq_4.1.0", kOnlyListed},
    {"rabbitmq_4.2.0", kOnlyListed},
    {"rabbitmq_4.3.0", kOnlyListed},
    {"restart_streams", kOnlyListed},
    {"stream_filtering", "Streams are filtered by the broker"},
    {"stream_queue", "Queues of type stream"},
    {"stream_sac_coordinator_unblock_group", kOnlyListed},
    {"stream_single_active_consumer", kOnlyListed},
    {"stream_update_config_command", kOnlyListed},
    {"tie_binding_to_dest_with_keep_while_cond", kOnlyListed},
    {"topic_binding_projection_v4", kOnlyListed},
    {"topic_binding_projection_v5", kOnlyListed},
    {"track_qq_members_uids", kOnlyListed},
    {"tracking_records_in_ets", kOnlyListed},
    {"user_limits", "Limits of users' connections and channels"},
    {"virtual_host_metadata", "Virtual hosts with description, tags and default queue type"},
};

constexpr std::string_view kOldAddresses = "amqp_address_v1";

constexpr Feature kDeprecated[] = {
    {"amqp_address_v1", "The AMQP 1.0 addresses of RabbitMQ 3"},
    {"classic_queue_mirroring", "Classic queue mirroring policies are accepted"},
    {"global_qos", "Prefetch limits that a channel's consumers share"},
    {"queue_master_locator", "The x-queue-master-locator argument is accepted"},
    {"transient_nonexcl_queues", "Queues that are neither durable nor exclusive"},
};

Reply list_flags(Call& call) {
  std::vector<json::object> rows;
  for (const Feature& feature : kFeatures) {
    rows.push_back({{"name", feature.name},
                    {"desc", feature.description},
                    {"doc_url", ""},
                    {"state", "enabled"},
                    {"stability", "required"},
                    {"require_level", "hard"},
                    {"experiment_level", "supported"},
                    {"callbacks", json::array()},
                    {"provided_by", "rabbit"}});
  }
  return list(call.request, std::move(rows));
}

Reply enable_flag(Call& call) {
  const auto known = std::ranges::any_of(
      kFeatures, [&](const Feature& feature) { return call.name("name") == feature.name; });
  return known ? no_content() : bad_request("unsupported");
}

json::object deprecated_row(const Feature& feature) {
  return {{"name", feature.name},
          {"desc", feature.description},
          {"doc_url", ""},
          {"deprecation_phase", "permitted_by_default"},
          {"provided_by", "rabbit"}};
}

Reply list_deprecated(Call& call) {
  std::vector<json::object> rows;
  for (const Feature& feature : kDeprecated) {
    rows.push_back(deprecated_row(feature));
    const bool is_denied =
        feature.name == kOldAddresses && !call.config().amqp10.permits_old_addresses;
    rows.back()["state"] = is_denied ? "denied" : "permitted";
  }
  return list(call.request, std::move(rows));
}

bool is_transient(const QueueEntry& entry) {
  return !entry.queue->record->durable && !entry.queue->record->exclusive;
}

Reply list_deprecated_in_use(Call& call) {
  std::vector<json::object> rows;
  if (std::ranges::any_of(call.directory.queues(), is_transient)) {
    for (const Feature& feature : kDeprecated) {
      if (std::string_view(feature.name) == "transient_nonexcl_queues") {
        rows.push_back(deprecated_row(feature));
      }
    }
  }
  return list(call.request, std::move(rows));
}

// RabbitMQ's management plugin names itself in this way, and clients expect at least that entry.
Reply list_extensions(Call& call) {
  std::vector<json::object> rows(1);
  rows.front()["javascript"] = "dispatcher.js";
  return list(call.request, std::move(rows));
}

}  // namespace

void add_feature_flags(RouteTable& table) {
  table.add("/api/feature-flags", {get(Need::kManagement, list_flags)});
  table.add("/api/feature-flags/{name}/enable", {put(Need::kAdministrator, enable_flag)});
  table.add("/api/deprecated-features", {get(Need::kManagement, list_deprecated)});
  table.add("/api/deprecated-features/used", {get(Need::kManagement, list_deprecated_in_use)});
  table.add("/api/extensions", {get(Need::kManagement, list_extensions)});
}

}  // namespace coney::management
