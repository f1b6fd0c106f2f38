#include "broker/protocols/stream/sasl_login.h"

#include <algorithm>

#include "broker/config/config.h"

namespace coney::stream_protocol {

// ANONYMOUS is offered by the rule of AMQP 1.0, which gives RabbitMQ's default.
bool SaslLogin::offers(SaslMechanism mechanism) const {
  const Config& config = admission_.environment().config;
  if (mechanism == SaslMechanism::kAnonymous)
    return config.amqp10.offers_anonymous && !config.user_without_login.empty();
  if (mechanism == SaslMechanism::kExternal && config.stream.certificate_login)
    return admission_.has_verified_certificate();
  return admission_.offers(mechanism);
}

Names SaslLogin::mechanisms() const {
  Names names;
  const auto add = [this, &names](std::optional<SaslMechanism> mechanism) {
    if (mechanism && offers(*mechanism) && std::ranges::count(names, to_string(*mechanism)) == 0)
      names.push_back(to_string(*mechanism));
  };
  for (const std::string& name : admission_.environment().config.auth_mechanisms)
    add(sasl_mechanism_from(name));
  add(SaslMechanism::kExternal);
  add(SaslMechanism::kAnonymous);
  return names;
}

void SaslLogin::take(const SaslAuthenticate& request, const std::function<void(Code)>& then) {
  const auto mechanism = sasl_mechanism_from(request.mechanism);
  if (!mechanism || !offers(*mechanism)) return then(Code::kMechanismNotSupported);
  if (!exchange_ || exchange_->mechanism() != *mechanism) exchange_.emplace(*mechanism);
  identity_.auth_mechanism = to_string(*mechanism);
  const SaslStep step = exchange_->respond(request.response.value);
  if (const auto* challenge = std::get_if<SaslChallenge>(&step))
    return wire_.reply(SaslAuthenticateAnswer{0, Code::kSaslChallenge, Bytes{challenge->text}});
  if (const auto* malformed = std::get_if<SaslMalformed>(&step)) {
    admission_.refuse_login(std::string(malformed->text));
    return then(Code::kSaslError);
  }
  const auto end = [then](const Admission::Result& result) {
    if (result.kind == Admission::Kind::kLoopbackUser) return then(Code::kLoopbackOnly);
    then(result.refusal ? Code::kAuthenticationFailure : Code::kOk);
  };
  const std::string& anonymous = admission_.environment().config.user_without_login;
  if (const auto result = admission_.log_in(step, anonymous, end)) end(*result);
}

}  // namespace coney::stream_protocol
