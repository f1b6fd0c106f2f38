#include "broker/client/secret_update.h"

#include "broker/base/log/log.h"
#include "broker/client/client_channel.h"
#include "broker/shard/server_context.h"

namespace coney {
namespace {

std::optional<ProtocolError> take_new_secret(ClientConnection& connection,
                                             ConnectionIdentity& identity,
                                             const LoginOutcome& outcome) {
  Principal& principal = identity.principal;
  const bool is_named_by_token = principal.backends.authn == BackendKind::kOauth2;
  if (!outcome.principal || (is_named_by_token && outcome.principal->name != principal.name)) {
    log::warning(log::Category::kConnection, "connection {}: the new secret is refused: {}",
                 identity.title(),
                 outcome.principal ? "the token is that of another user" : outcome.refusal());
    return connection_error(ReplyCode::kNotAllowed,
                            "New secret was refused by one of the backends");
  }
  const Question enters{.vhost = identity.vhost};
  if (outcome.principal->decide_at_once(connection.shard().catalog(), enters) != true) {
    return connection_error(ReplyCode::kNotAllowed,
                            to_string(enters) + " refused for user '" + principal.name + "'");
  }
  principal.rights = outcome.principal->rights;
  principal.expires_at = outcome.principal->expires_at;
  if (is_named_by_token) principal.given_tags = outcome.principal->given_tags;
  connection.channels().visit([](ClientChannel& channel) { channel.rights_changed(); });
  return std::nullopt;
}

}  // namespace

void update_secret(ClientConnection& connection, ConnectionIdentity& identity, std::string secret,
                   const std::function<void(std::optional<ProtocolError>)>& then) {
  if (identity.principal.backends.authz != BackendKind::kOauth2) return then(std::nullopt);
  static const std::vector<ChainEntry> kOnlyTokens{{BackendKind::kOauth2, BackendKind::kOauth2}};
  const auto take = [&connection, &identity, then](const LoginOutcome& outcome) {
    then(take_new_secret(connection, identity, outcome));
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
