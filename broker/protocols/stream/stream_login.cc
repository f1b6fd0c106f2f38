#include "broker/protocols/stream/stream_login.h"

#include "broker/config/config.h"

namespace coney::stream_protocol {

StreamLogin::StreamLogin(Admission::Environment environment, ConnectionIdentity& identity,
                         Wire& wire)
    : admission_(std::move(environment), identity),
      sasl_(admission_, identity,
            {.has_default_anonymous = true,
             .has_certificate_login = admission_.environment().config.stream.certificate_login}),
      wire_(wire) {}

void StreamLogin::take(const SaslAuthenticate& request, const std::function<void(Code)>& then) {
  if (!sasl_.choose(request.mechanism)) return then(Code::kMechanismNotSupported);
  const auto end = [then](const Admission::Result& result) {
    if (result.kind == Admission::Kind::kMalformed) return then(Code::kSaslError);
    if (result.kind == Admission::Kind::kLoopbackUser) return then(Code::kLoopbackOnly);
    then(result.refusal ? Code::kAuthenticationFailure : Code::kOk);
  };
  const auto [challenge, result] = sasl_.respond(request.response.value, end);
  if (challenge) wire_.reply(SaslAuthenticateAnswer{0, Code::kSaslChallenge, Bytes{*challenge}});
  if (result) end(*result);
}

}  // namespace coney::stream_protocol
