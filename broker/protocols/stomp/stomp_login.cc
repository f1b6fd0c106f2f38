#include "broker/protocols/stomp/stomp_login.h"

#include <fmt/format.h>

#include <algorithm>

#include "amqp/table.h"
#include "broker/access/rules/declared_name.h"
#include "broker/base/log/log.h"
#include "broker/config/config.h"
#include "broker/model/auth/sasl.h"
#include "broker/protocols/stomp/stomp_answers.h"

namespace coney {
namespace {

ClientProtocol protocol_of(stomp::Version version) {
  if (version == stomp::Version::k10) return ClientProtocol::kStomp10;
  return version == stomp::Version::k11 ? ClientProtocol::kStomp11 : ClientProtocol::kStomp12;
}

}  // namespace

void StompLogin::begin(const stomp::Frame& connect, const HttpLogin* http) {
  if (auto error = negotiate(connect)) return finish(std::move(error));
  vhost_ = connect.find("host").value_or(config().stomp.default_vhost);
  identity_.user.clear();
  identity_.principal = {};
  std::optional<Credentials> credentials = choose_credentials(connect, http);
  if (!credentials) {
    admission_.refuse_login("the client has no login, and no certificate or default names a user");
    return finish(stomp::Error{"Bad CONNECT", "Missing login or passcode header(s)"});
  }
  claimed_user_ = credentials->user;
  const auto result =
      admission_.log_in(std::move(*credentials), std::bind_front(&StompLogin::enter_vhost, this));
  if (result) enter_vhost(*result);
}

std::optional<stomp::Error> StompLogin::negotiate(const stomp::Frame& connect) {
  const auto version = stomp::choose_version(connect);
  if (!version) {
    return stomp::Error{"Version mismatch",
                        fmt::format("Supported versions are {}\n", stomp::kVersions)};
  }
  const auto heartbeats = stomp::choose_heartbeats(connect);
  if (!heartbeats) return malformed_stomp_header("heart-beat", "two numbers with a comma");
  version_ = *version;
  heartbeats_ = *heartbeats;
  identity_.protocol = protocol_of(version_);
  const auto interval =
      heartbeats_.from_client.count() != 0 ? heartbeats_.from_client : heartbeats_.to_client;
  identity_.heartbeat =
      static_cast<std::uint16_t>(std::min<std::int64_t>(interval.count() / 1000, UINT16_MAX));
  return std::nullopt;
}

// As in RabbitMQ, the login of an HTTP request overrides that of CONNECT, and the login and the
// passcode each have their own default.
std::optional<Credentials> StompLogin::choose_credentials(const stomp::Frame& connect,
                                                          const HttpLogin* http) {
  const StompConfig& settings = config().stomp;
  const auto login = connect.find("login"), passcode = connect.find("passcode");
  if (!login && !http && settings.certificate_login && admission_.has_verified_certificate()) {
    identity_.auth_mechanism = to_string(SaslMechanism::kExternal);
    std::string user = admission_.certificate_user();
    if (user.empty()) return std::nullopt;
    return Credentials{std::move(user), {}, true};
  }
  identity_.auth_mechanism = to_string(SaslMechanism::kPlain);
  if (http) return Credentials{http->user, http->password};
  const std::string user = settings.default_user.value_or(config().user_without_login);
  const std::string password = settings.default_password.value_or(config().anonymous_password);
  if (user.empty() && !(login && passcode)) return std::nullopt;
  // The default password must not open the accounts of other users who happen to have it.
  const bool has_default = !login || *login == user;
  return Credentials{std::string(login.value_or(user)),
                     std::string(passcode.value_or(has_default ? std::string_view(password) : ""))};
}

void StompLogin::enter_vhost(const Admission::Result& login) {
  if (login.refusal) {
    return finish(stomp::Error{"Bad CONNECT", fmt::format("Access refused for user '{}'",
                                                          shown_in_stomp_error(claimed_user_))});
  }
  if (const auto result = admission_.enter_vhost(vhost_, std::bind_front(&StompLogin::end, this)))
    end(*result);
}

void StompLogin::end(const Admission::Result& entry) {
  if (entry.refusal) {
    log::warning(log::Category::kConnection, "connection {}: {}", identity_.title(),
                 shown_in_stomp_error(*entry.refusal));
    const bool is_limit = entry.kind == Admission::Kind::kConnectionLimit;
    return finish(stomp::Error{
        "Bad CONNECT",
        is_limit ? *entry.refusal
                 : fmt::format("Virtual host '{}' access denied", shown_in_stomp_error(vhost_))});
  }
  identity_.client_properties = std::make_shared<const amqp::Table>();
  identity_.channel_max = 1;
  identity_.session_id = "session-" + random_name();
  identity_.consumer_cancel_notify = true;
  finish(std::nullopt);
}

void StompLogin::finish(std::optional<stomp::Error> error) {
  const Then then = then_;  // The call may destroy the original.
  then(std::move(error));
}

std::string StompLogin::connected_frame() const {
  const std::string server = config().server_product + "/" + config().server_version;
  std::vector<stomp::Header> headers{{"session", identity_.session_id},
                                     {"heart-beat", heartbeats_.answer},
                                     {"version", stomp::to_string(version_)}};
  if (!config().stomp.hides_server_info) headers.insert(headers.begin(), {"server", server});
  return stomp::encode_frame("CONNECTED", headers);
}

}  // namespace coney
