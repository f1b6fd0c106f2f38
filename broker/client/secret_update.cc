#include "broker/client/secret_update.h"

#include "broker/base/log/log.h"
#include "broker/client/client_channel.h"
#include "broker/shard/server_context.h"

namespace coney {
namespace {

ProtocolError refuse_secret(const ConnectionIdentity& identity, std::string_view reason) {
  log::warning(log::Category::kConnection, "connection {}: the new secret is refused: {}",
               identity.title(), reason);
  return connection_error(ReplyCode::kNotAllowed, "New secret was refused by one of the backends");
}

// Another backend may have named the user, so that the token gives only the rights.
Principal with_token(Principal principal, const Principal& of_token) {
  principal.rights = of_token.rights;
  principal.expires_at = of_token.expires_at;
  if (principal.backends.authn == BackendKind::kOauth2) {
    principal.name = of_token.name;
    principal.given_tags = of_token.given_tags;
  }
  return principal;
}

MaybeError end_secret_update(ClientConnection& connection, RenewalResult result) {
  const ConnectionIdentity& identity = connection.identity();
  if (result == RenewalResult::kOtherUser)
    return refuse_secret(identity, "the token is that of another user");
  if (result == RenewalResult::kNoVhostAccess) {
    return connection_error(
        ReplyCode::kNotAllowed,
        to_string(Question{.vhost = identity.vhost}) + " refused for user '" + identity.user + "'");
  }
  connection.channels().visit([](ClientChannel& channel) { channel.rights_changed(); });
  return std::nullopt;
}

}  // namespace

void renew_principal(ClientConnection& connection, ConnectionIdentity& identity,
                     const Principal& renewed, const std::function<void(RenewalResult)>& then) {
  if (renewed.name != identity.principal.name) return then(RenewalResult::kOtherUser);
  const auto decide = [&identity, renewed, then](bool may_enter) {
    if (may_enter) identity.principal = renewed;
    then(may_enter ? RenewalResult::kAccepted : RenewalResult::kNoVhostAccess);
  };
  const auto address = std::make_shared<const std::string>(identity.client.host());
  const Question enters{.vhost = identity.vhost, .client = *address};
  if (const auto at_once = renewed.decide_at_once(connection.shard().catalog(), enters))
    return decide(*at_once);
  const auto permits = std::make_shared<Permits>();
  permits->ask(*connection.shard().server().logins, renewed, {enters.key()},
               connection.requests().suspension(),
               [permits, address, enters, decide] { decide(permits->find(enters)->is_allowed()); });
}

void update_secret(ClientConnection& connection, ConnectionIdentity& identity, std::string secret,
                   const std::function<void(std::optional<ProtocolError>)>& then) {
  if (identity.principal.backends.authz != BackendKind::kOauth2) return then(std::nullopt);
  static const std::vector<ChainEntry> kOnlyTokens{{BackendKind::kOauth2, BackendKind::kOauth2}};
  const auto take = [&connection, &identity, then](const LoginOutcome& outcome) {
    if (!outcome.principal) return then(refuse_secret(identity, outcome.refusal()));
    renew_principal(
        connection, identity, with_token(identity.principal, *outcome.principal),
        [&connection, then](RenewalResult result) { then(end_secret_update(connection, result)); });
  };
  Shard& shard = connection.shard();
  const auto outcome = shard.server().logins->log_in({kOnlyTokens,
                                                      {identity.user, std::move(secret)},
                                                      shard.catalog(),
                                                      connection.requests().suspension()},
                                                     take);
  if (outcome) take(*outcome);
}

}  // namespace coney
