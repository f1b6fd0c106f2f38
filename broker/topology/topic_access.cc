#include "broker/topology/topic_access.h"

namespace coney {

std::optional<ProtocolError> check_topic_binding(const Catalog& catalog, const TopicUser& user,
                                                 std::optional<bool> permit,
                                                 const Exchange& exchange,
                                                 std::string_view routing_key) {
  const ExchangeRecord& record = *exchange.record;
  if (record.type != "topic") return std::nullopt;
  if (permit ? *permit
             : catalog.topic_allowed(user, record.vhost, record.name, Access::kRead, routing_key))
    return std::nullopt;
  std::string text = "read access to topic '";
  text.append(routing_key).append("' in exchange '");
  text.append(record.name).append("' in vhost '").append(record.vhost);
  text.append("' refused for user '").append(user.name).append("'");
  return permission_error(std::move(text));
}

}  // namespace coney
