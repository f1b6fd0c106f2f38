#include "broker/channel/channel.h"
#include "broker/connection/connection.h"
#include "broker/log/log.h"
#include "broker/shard/server_context.h"

// The rights of a user whom another backend than the catalog has admitted: waiting for the backend,
// the expiry of a token, and its replacement.

namespace coney {
namespace {

constexpr auto kGrantsLast = std::chrono::seconds(60);

}  // namespace

Suspend Connection::suspension() {
  return [this](std::function<void()> go_on) -> Wake {
    awaited_.add({{}, [go_on = std::move(go_on)](QueueAnswer&) { go_on(); }});
    return [&shard = *shard_, id = id_] {
      shard.deliver_task([&shard, id] { shard.answer({id}, {}, {}); });
    };
  };
}

void Connection::watch_rights() {
  const auto& expires_at = identity_.principal.expires_at;
  if (expires_at && shard_->server().wall_clock() >= *expires_at)
    return force_close("credential expired");
  // Connections take turns, so that they do not all ask their backend at once.
  constexpr auto kTicks = static_cast<TickCount>(kGrantsLast / Shard::kTickInterval);
  if ((shard_->ticks() + id_.slot) % kTicks != 0) return;
  for (auto& [number, channel] : channels_) channel->forget_grants();
}

// As in RabbitMQ, only a token can be replaced, and other users' secrets are not looked at.
void Connection::update_secret(std::string_view arguments) {
  constexpr auto& kMethod = amqp::ConnectionUpdateSecret::kMethod;
  const auto decoded = amqp::decode_arguments<amqp::ConnectionUpdateSecret>(arguments);
  if (!decoded) {
    ProtocolError error = undecodable(decoded.error(), kMethod);
    const amqp::MethodId method = error.method;
    return close_connection(std::move(error), method);
  }
  if (identity_.principal.backends.authz != BackendKind::kOauth2)
    return send(0, amqp::ConnectionUpdateSecretOk{});
  static const std::vector<ChainEntry> kOnlyTokens{{BackendKind::kOauth2, BackendKind::kOauth2}};
  const auto outcome =
      shard_->server().logins->log_in({kOnlyTokens,
                                       {identity_.user, std::string(decoded->new_secret)},
                                       shard_->catalog(),
                                       suspension()},
                                      std::bind_front(&Connection::take_new_secret, this));
  if (outcome) take_new_secret(*outcome);
}

void Connection::take_new_secret(const LoginOutcome& outcome) {
  Principal& principal = identity_.principal;
  const bool is_named_by_token = principal.backends.authn == BackendKind::kOauth2;
  if (!outcome.principal || (is_named_by_token && outcome.principal->name != principal.name)) {
    log::warning(log::Category::kConnection, "connection {}: the new secret is refused: {}",
                 identity_.title(),
                 outcome.principal ? "the token is that of another user" : outcome.refusal());
    return close_connection(
        connection_error(ReplyCode::kNotAllowed, "New secret was refused by one of the backends"),
        amqp::ConnectionUpdateSecret::kMethod.id);
  }
  const Question enters{.vhost = identity_.vhost};
  if (outcome.principal->decide_at_once(shard_->catalog(), enters) != true) {
    return close_connection(
        connection_error(ReplyCode::kNotAllowed,
                         to_string(enters) + " refused for user '" + principal.name + "'"),
        amqp::ConnectionUpdateSecret::kMethod.id);
  }
  principal.rights = outcome.principal->rights;
  principal.expires_at = outcome.principal->expires_at;
  if (is_named_by_token) principal.given_tags = outcome.principal->given_tags;
  for (auto& [number, channel] : channels_) channel->rights_changed();
  send(0, amqp::ConnectionUpdateSecretOk{});
}

}  // namespace coney
