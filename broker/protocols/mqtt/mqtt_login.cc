#include "broker/protocols/mqtt/mqtt_login.h"

#include <boost/json.hpp>
#include <utility>

#include "broker/access/rules/declared_name.h"
#include "broker/config/config.h"
#include "broker/model/auth/sasl.h"
#include "broker/topology/catalog.h"
#include "protocols/mqtt/mending.h"

namespace coney {

MqttLogin::MqttLogin(const mqtt::Packet& packet, Admission::Environment environment,
                     ConnectionIdentity& identity, const HttpLogin* http_login)
    : habits_(mqtt_habits_in(environment.catalog)),
      body_(mqtt::mend(packet, {}, {.slips = habits_ == MqttHabits::kRabbitMq}).body),
      fault_(mqtt::decode({packet.first, body_}, connect_)),
      admission_(std::move(environment), identity),
      identity_(identity),
      http_login_(http_login) {}

void MqttLogin::run(Then then) {
  then_ = std::move(then);
  describe_client();
  if (auto refusal = admission_.check_cluster())
    return then_(Refusal{mqtt::Reason::kServerUnavailable, std::move(*refusal)});
  if (connect_.properties.authentication_method) {
    return then_(Refusal{mqtt::Reason::kBadAuthenticationMethod,
                         "enhanced authentication is not supported"});
  }
  if (auto refusal = check_client_id()) return then_(std::move(refusal));
  Credentials credentials;
  if (const auto missing = find_credentials(credentials))
    return enter_vhost(admission_.refuse_login(*missing));
  credentials.vhost = vhost_;
  credentials.client_id = identity_.client_id;
  const auto later = std::bind_front(&MqttLogin::enter_vhost, this);
  if (const auto result = admission_.log_in(std::move(credentials), later)) later(*result);
}

void MqttLogin::describe_client() {
  const mqtt::Version version = *connect_.version;
  identity_.protocol = version == mqtt::Version::k5     ? ClientProtocol::kMqtt5
                       : version == mqtt::Version::k311 ? ClientProtocol::kMqtt311
                                                        : ClientProtocol::kMqtt31;
  identity_.client_id =
      connect_.client_id.empty() ? random_name() : std::string(connect_.client_id);
  identity_.heartbeat = connect_.keep_alive;
  identity_.consumer_cancel_notify = true;
  amqp::Table properties{{"client_id", amqp::Value::text(*identity_.client_id)}}, user;
  for (const auto& [key, value] : connect_.properties.user) {
    if (key.size() <= UINT8_MAX) user.append(std::string(key), amqp::Value::text(value));
  }
  user.canonicalize();
  if (!user.empty()) properties.append("user_property", amqp::Value::table(std::move(user)));
  identity_.client_properties = std::make_shared<const amqp::Table>(std::move(properties));
}

std::optional<MqttLogin::Refusal> MqttLogin::check_client_id() const {
  using enum MqttConfig::ClientIdFrom;
  const mqtt::Version version = *connect_.version;
  if (connect_.client_id.empty() && version != mqtt::Version::k5 &&
      ((version == mqtt::Version::k31 && habits_ != MqttHabits::kRabbitMq) ||
       !connect_.clean_start))
    return Refusal{mqtt::Reason::kClientIdNotValid, "the client id is empty"};
  const MqttConfig& settings = config().mqtt;
  if (settings.client_id_from == kNowhere || !admission_.has_verified_certificate())
    return std::nullopt;
  const std::string certified = settings.client_id_from == kDistinguishedName
                                    ? admission_.environment().tls_peer->subject
                                    : admission_.alternative_name(settings.client_id_name_type,
                                                                  settings.client_id_name_index);
  if (certified == identity_.client_id) return std::nullopt;
  return Refusal{mqtt::Reason::kClientIdNotValid, "the client id differs from the certificate's"};
}

std::optional<std::string> MqttLogin::find_credentials(Credentials& into) {
  const MqttConfig& settings = config().mqtt;
  vhost_ = mapped_vhost("mqtt_port_to_vhost_mapping", std::to_string(identity_.server.port()))
               .value_or(settings.vhost);
  identity_.auth_mechanism = to_string(SaslMechanism::kPlain);
  const bool is_blank =
      connect_.user.value_or("").empty() && connect_.password.value_or("").empty();
  if (habits_ == MqttHabits::kMosquitto ? !is_blank : connect_.user || connect_.password) {
    identity_.user = connect_.user.value_or("");
    if (!connect_.user || !connect_.password) return "a user name needs a password, and vice versa";
    into = {identity_.user, std::string(*connect_.password)};
  } else if (http_login_) {
    into = {http_login_->user, http_login_->password};
  } else if (settings.certificate_login && admission_.has_verified_certificate()) {
    identity_.auth_mechanism = to_string(SaslMechanism::kExternal);
    into = {admission_.certificate_user(), std::nullopt, true};
    if (into.user.empty()) return "the certificate lacks the name that ssl_cert_login_from selects";
    vhost_ = mapped_vhost("mqtt_default_vhosts", into.user).value_or(vhost_);
    return std::nullopt;
  } else {
    identity_.auth_mechanism = to_string(SaslMechanism::kAnonymous);
    if (!settings.allow_anonymous || config().user_without_login.empty())
      return "the client has no credentials, and anonymous logins are turned off";
    into = {settings.default_user.value_or(config().user_without_login),
            settings.default_password.value_or(config().anonymous_password)};
    return std::nullopt;
  }
  const std::size_t colon = into.user.rfind(':');
  if (colon != std::string::npos && !settings.ignores_colons_in_user) {
    vhost_ = into.user.substr(0, colon);
    into.user.erase(0, colon + 1);
  }
  return std::nullopt;
}

std::optional<std::string> MqttLogin::mapped_vhost(std::string_view parameter,
                                                   std::string_view key) const {
  const Catalog::GlobalParameters& known = admission_.environment().catalog.global_parameters();
  const auto found = known.find(parameter);
  if (found == known.end()) return std::nullopt;
  boost::json::error_code ignored;
  const boost::json::value map = boost::json::parse(found->second->value, ignored);
  const boost::json::value* vhost = map.is_object() ? map.get_object().if_contains(key) : nullptr;
  if (!vhost || !vhost->is_string()) return std::nullopt;
  return std::string(vhost->get_string());
}

// An unknown vhost looks like a wrong password, as in RabbitMQ.
void MqttLogin::enter_vhost(const Admission::Result& login) {
  using mqtt::Reason;
  if (login.refusal) return then_(Refusal{Reason::kBadUserNameOrPassword, "the login was refused"});
  const auto later = [this](const Admission::Result& result) {
    if (!result.refusal) return then_(std::nullopt);
    using Kind = Admission::Kind;
    then_(Refusal{result.kind == Kind::kUnknownVhost      ? Reason::kBadUserNameOrPassword
                  : result.kind == Kind::kConnectionLimit ? Reason::kQuotaExceeded
                                                          : Reason::kNotAuthorized,
                  *result.refusal});
  };
  if (const auto result = admission_.enter_vhost(vhost_, later)) later(*result);
}

}  // namespace coney
