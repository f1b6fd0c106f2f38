#include "broker/access/rules/publish_rules.h"

#include <algorithm>

#include "broker/access/login/claimed_user.h"
#include "broker/access/rules/access_rules.h"
#include "broker/config/config.h"
#include "broker/model/arguments/resource_text.h"
#include "broker/model/message/cc_header.h"
#include "broker/model/message/expiration.h"
#include "broker/topology/catalog.h"
#include "protocols/limits.h"

namespace coney {

namespace {

MaybeError check_further_keys(std::span<const std::string_view> keys) {
  std::size_t bytes = 0;
  for (const std::string_view key : keys) bytes += key.size();
  if (keys.size() < limit::kRoutingKeys && bytes <= limit::kRoutingKeyBytes) return std::nullopt;
  return channel_error(ReplyCode::kPreconditionFailed,
                       "a message may have " + std::to_string(limit::kRoutingKeys) +
                           " routing keys, with " + std::to_string(limit::kRoutingKeyBytes) +
                           " bytes together");
}

}  // namespace

MaybeError check_message_size(const Config& config, std::uint64_t body_size) {
  if (body_size <= config.max_message_size) return std::nullopt;
  return channel_error(ReplyCode::kPreconditionFailed, "message size " + std::to_string(body_size) +
                                                           " is larger than configured max size " +
                                                           std::to_string(config.max_message_size));
}

MaybeError check_publish_to(Requester& requester, std::string_view vhost, std::string_view name,
                            const ExchangeRecord* exchange) {
  if (auto error = check_access(requester, exchange_question(vhost, Access::kWrite, name)))
    return error;
  if (!exchange) return channel_error(ReplyCode::kNotFound, "no " + exchange_text(name, vhost));
  if (!exchange->internal) return std::nullopt;
  return channel_error(ReplyCode::kAccessRefused, "cannot publish to internal exchange '" +
                                                      exchange->name + "' in vhost '" +
                                                      exchange->vhost + "'");
}

MaybeError check_message(Requester& requester, const ExchangeRecord& exchange,
                         const amqp::PropertyList& properties,
                         std::vector<std::string_view>& keys) {
  if (properties.expiration) {
    const auto expiration = parse_expiration(*properties.expiration);
    if (!expiration) return from_fault(expiration.error());
  }
  if (properties.headers) {
    const auto copies = read_carbon_copies(*properties.headers);
    if (!copies) return from_fault(copies.error());
    if (auto error = check_further_keys(copies->routing_keys)) return error;
    keys.insert(keys.end(), copies->routing_keys.begin(), copies->routing_keys.end());
  }
  if (requester.is_trusted()) return std::nullopt;
  if (auto error = check_routing_keys(requester, exchange, keys)) return error;
  return check_claimed_user(requester.catalog(), requester.principal(), properties);
}

MaybeError check_routing_keys(Requester& requester, const ExchangeRecord& exchange,
                              std::span<const std::string_view> keys) {
  if (exchange.type != "topic") return std::nullopt;
  MaybeError first;
  for (const std::string_view key : keys) {
    const Question question =
        topic_question(requester, exchange.vhost, Access::kWrite, exchange.name, key);
    const std::optional<bool> is_allowed = requester.decide(question);
    if (is_allowed != true && !first) first = access_refusal(requester, question);
    if (is_allowed == false) break;
  }
  return first;
}

std::string uncut_key(std::string_view routing_key, std::string_view path) {
  std::string key(path.size() > routing_key.size() ? path : "");
  std::ranges::replace(key, '/', '.');
  return key;
}

bool restricts_keys(const Requester& requester, const ExchangeRecord& exchange) {
  if (exchange.type != "topic") return false;
  const Principal& principal = requester.principal();
  if (!principal.further.empty()) return true;
  if (principal.rights) {
    return !principal.rights->allows_every_key(
        topic_question(requester, exchange.vhost, Access::kWrite, exchange.name, ""));
  }
  return requester.catalog().find_topic_permission(requester.user(), exchange.vhost,
                                                   exchange.name) != nullptr;
}

}  // namespace coney
