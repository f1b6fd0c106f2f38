#include "broker/client/admission.h"

#include <algorithm>
#include <cassert>

#include "broker/base/log/log.h"
#include "broker/base/transport/peer_identity.h"
#include "broker/client/connection_limits.h"
#include "broker/config/config.h"
#include "broker/config/live_settings.h"
#include "broker/topology/catalog.h"
#include "protocols/limits.h"

namespace coney {
namespace {

std::string node_limit_text(std::uint64_t limit) {
  return "connection refused: node connection limit (" + std::to_string(limit) + ") is reached";
}

std::string user_limit_text(std::string_view user, std::int64_t limit) {
  return "connection refused for user '" + std::string(user) + "': user connection limit (" +
         std::to_string(limit) + ") is reached";
}

std::string vhost_limit_text(std::string_view vhost, std::string_view user, std::int64_t limit) {
  return "access to vhost '" + std::string(vhost) + "' refused for user '" + std::string(user) +
         "': vhost connection limit (" + std::to_string(limit) + ") is reached";
}

std::string no_access_text(std::string_view vhost, std::string_view user) {
  return "access to vhost '" + std::string(vhost) + "' refused for user '" + std::string(user) +
         "'";
}

}  // namespace

Admission::Admission(Environment environment, ConnectionIdentity& identity)
    : environment_(std::move(environment)), identity_(identity) {}

std::optional<std::string> Admission::check_cluster() const {
  const ProtocolTraits& traits = traits_of(identity_.protocol);
  if (environment_.versions.all_have(traits.since_version)) return std::nullopt;
  return std::string(traits.title) + " can be used when all nodes of the cluster are upgraded";
}

// ---- the login ----

bool Admission::has_verified_certificate() const {
  return environment_.tls_peer && environment_.tls_peer->has_certificate &&
         environment_.config.tls.verify == TlsConfig::Verify::kPeer;
}

std::string Admission::certificate_user() const {
  assert(has_verified_certificate());
  const PeerIdentity& peer = *environment_.tls_peer;
  const Config& config = environment_.config;
  if (config.certificate_name == CertificateName::kCommonName) return peer.common_name;
  if (config.certificate_name == CertificateName::kDistinguishedName) return peer.subject;
  return alternative_name(config.alternative_name_type, config.alternative_name_index);
}

std::string Admission::alternative_name(std::string_view type, unsigned index) const {
  for (const AlternativeName& name : environment_.tls_peer->alternative_names) {
    if (name.type == type && index-- == 0) return name.value;
  }
  return {};
}

std::optional<Admission::Result> Admission::log_in(Credentials credentials, const Later& later) {
  identity_.user = credentials.user;
  if (identity_.is_broker()) return end_login({Principal{identity_.user}});
  auto outcome =
      environment_.logins.log_in({environment_.config.logins.chain, std::move(credentials),
                                  environment_.catalog, environment_.suspend},
                                 [this, later](const LoginOutcome& answer) {
                                   if (const auto result = answer_login(answer, later))
                                     later(*result);
                                 });
  if (!outcome) return std::nullopt;
  return answer_login(std::move(*outcome), later);
}

std::optional<Admission::Result> Admission::answer_login(LoginOutcome outcome, const Later& later) {
  Result result = end_login(std::move(outcome));
  if (!result.refusal || !environment_.delay_refusal) return result;
  environment_.delay_refusal([later, result = std::move(result)] { later(result); });
  return std::nullopt;
}

Admission::Result Admission::end_login(LoginOutcome outcome) {
  if (!outcome.principal) return refuse_login(outcome.refusal());
  // A token could name the broker's own user, for whom no permission is checked.
  const bool was_broker = identity_.is_broker();
  identity_.principal = std::move(*outcome.principal);
  identity_.user = identity_.principal.name;
  if (identity_.is_broker() && !was_broker) return refuse_login("the user name is reserved");
  const std::vector<std::string> local = environment_.live.read().loopback_users;
  if (!was_broker && std::ranges::count(local, identity_.user) != 0 &&
      !identity_.client.is_loopback()) {
    return refuse_login("the user may only connect from localhost", Kind::kLoopbackUser);
  }
  environment_.on_login(std::nullopt);
  return {};
}

Admission::Result Admission::refuse_login(std::string reason, Kind kind) {
  if (identity_.user.size() > limit::kRefusedUserName) {
    const std::string whole =
        std::exchange(identity_.user, identity_.user.substr(0, limit::kRefusedUserName) + "...");
    for (std::size_t at = 0; (at = reason.find(whole, at)) != std::string::npos;
         at += identity_.user.size())
      reason.replace(at, whole.size(), identity_.user);
  }
  environment_.on_login(reason);
  log::warning(log::Category::kConnection, "{}: {} login of user '{}' refused: {}",
               identity_.title(), identity_.auth_mechanism, identity_.user, reason);
  return {std::move(reason), kind};
}

// ---- the vhost ----

std::optional<Admission::Result> Admission::enter_vhost(const std::string& vhost,
                                                        const Later& later) {
  const std::string address = identity_.client.host();
  const Question question{.vhost = vhost, .client = address};
  const auto at_once = identity_.principal.decide_at_once(environment_.catalog, question);
  const Verdict* answered = permits_.find(question);
  if (!at_once && !answered && environment_.catalog.find_vhost(vhost)) {
    permits_.ask(environment_.logins, identity_.principal, {question.key()}, environment_.suspend,
                 [this, vhost, later] {
                   if (const auto result = enter_vhost(vhost, later)) later(*result);
                 });
    return std::nullopt;
  }
  const Verdict own = at_once == true || identity_.is_broker() ? Verdict::allowed("") : Verdict{};
  Result result = count_in(vhost, answered ? *answered : own);
  if (!result.refusal) identity_.vhost = vhost;
  return result;
}

// Limits come before permissions, as in RabbitMQ. What was counted before a refusal is given back.
Admission::Result Admission::count_in(std::string_view name, const Verdict& verdict) {
  const Vhost* vhost = environment_.catalog.find_vhost(name);
  if (!vhost) return {"vhost " + std::string(name) + " not found", Kind::kUnknownVhost};
  const User* user = environment_.catalog.find_user(identity_.user);
  const auto user_limit = user ? user->record->max_connections : std::nullopt;
  const auto vhost_limit = vhost->record->max_connections;
  const auto node_limit = environment_.config.connection_max;
  ConnectionLimits& limits = environment_.limits;

  const bool node_counted = limits.add_node_connection(node_limit);
  const bool vhost_counted = node_counted && limits.add_vhost_connection(name, vhost_limit);
  const bool user_counted = vhost_counted && limits.add_user_connection(identity_.user, user_limit);
  if (user_counted && verdict.is_allowed() &&
      limits.add_protocol_connection(identity_.protocol, environment_.most_connections))
    return {};

  if (user_counted) limits.remove_user_connection(identity_.user);
  if (vhost_counted) limits.remove_vhost_connection(name);
  if (node_counted) limits.remove_node_connection();
  if (!node_counted) return {node_limit_text(*node_limit), Kind::kConnectionLimit};
  if (!vhost_counted)
    return {vhost_limit_text(name, identity_.user, *vhost_limit), Kind::kConnectionLimit};
  if (!user_counted) return {user_limit_text(identity_.user, *user_limit), Kind::kConnectionLimit};
  if (verdict.is_allowed()) {
    return {fmt::format("connection refused: {}.max_connections is reached",
                        traits_of(identity_.protocol).key),
            Kind::kConnectionLimit};
  }
  return {no_access_text(name, identity_.user) + refusal_detail(identity_.principal, verdict),
          Kind::kNoPermission};
}

void Admission::leave(ConnectionLimits& limits, const ConnectionIdentity& identity) {
  limits.remove_node_connection();
  limits.remove_protocol_connection(identity.protocol);
  limits.remove_vhost_connection(identity.vhost);
  limits.remove_user_connection(identity.user);
}

}  // namespace coney
