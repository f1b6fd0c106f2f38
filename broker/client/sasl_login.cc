#include "broker/client/sasl_login.h"

#include <algorithm>
#include <cassert>

#include "broker/config/config.h"

namespace coney {

bool SaslLogin::offers(SaslMechanism mechanism) const {
  if (identity_.is_direct) return mechanism == SaslMechanism::kPlain;
  if (mechanism == SaslMechanism::kAnonymous && terms_.has_default_anonymous)
    return config().amqp10.offers_anonymous && !config().user_without_login.empty();
  const bool is_listed = std::ranges::count(config().auth_mechanisms, to_string(mechanism)) != 0;
  if (mechanism != SaslMechanism::kExternal) return is_listed;
  return (is_listed || terms_.has_certificate_login) && admission_.has_verified_certificate();
}

std::vector<std::string_view> SaslLogin::mechanisms() const {
  std::vector<std::string_view> names;
  const auto add = [this, &names](std::optional<SaslMechanism> mechanism) {
    if (mechanism && offers(*mechanism) && std::ranges::count(names, to_string(*mechanism)) == 0)
      names.push_back(to_string(*mechanism));
  };
  for (const std::string& name : config().auth_mechanisms) add(sasl_mechanism_from(name));
  for (const auto unlisted :
       {SaslMechanism::kPlain, SaslMechanism::kExternal, SaslMechanism::kAnonymous})
    add(unlisted);
  return names;
}

bool SaslLogin::choose(std::string_view name) {
  const auto chosen = sasl_mechanism_from(name);
  if (!chosen || !offers(*chosen)) return false;
  if (!exchange_ || exchange_->mechanism() != *chosen) exchange_.emplace(*chosen);
  identity_.auth_mechanism = to_string(*chosen);
  return true;
}

SaslLogin::Step SaslLogin::respond(std::string_view response, const Admission::Later& later) {
  assert(exchange_);
  const SaslStep step = exchange_->respond(response);
  if (const auto* challenge = std::get_if<SaslChallenge>(&step))
    return {.challenge = challenge->text};
  return {.result = log_in(step, later)};
}

std::optional<Admission::Result> SaslLogin::log_in(const SaslStep& step,
                                                   const Admission::Later& later) {
  if (const auto* malformed = std::get_if<SaslMalformed>(&step))
    return admission_.refuse_login(std::string(malformed->text), Admission::Kind::kMalformed);
  if (const auto* login = std::get_if<PasswordLogin>(&step)) {
    if (identity_.is_direct && login->password.empty())
      return admission_.log_in({login->username, {}, true}, later);
    return admission_.log_in({login->username, login->password}, later);
  }
  if (std::holds_alternative<CertificateLogin>(step)) {
    std::string user = admission_.certificate_user();  // offers() has looked at the certificate.
    if (!user.empty()) return admission_.log_in({std::move(user), {}, true}, later);
    return admission_.refuse_login(
        "the client certificate does not contain the name that ssl_cert_login_from selects");
  }
  const std::string& user =
      terms_.has_default_anonymous ? config().user_without_login : config().anonymous_user;
  if (user.empty()) return admission_.refuse_login("no anonymous user is configured");
  return admission_.log_in({user, config().anonymous_password}, later);
}

}  // namespace coney
