#include "broker/protocols/stream/renewal.h"

namespace coney::stream_protocol {

void Renewal::take(const SaslHandshake& request) {
  channel_.wire().send(SaslHandshakeAnswer{request.correlation, Code::kOk, login_.mechanisms()});
}

void Renewal::take(const SaslAuthenticate& request) {
  channel_.wire().await_reply<SaslAuthenticateAnswer>(request.correlation);
  if (request.mechanism != identity_.auth_mechanism) return refuse(Code::kCannotChangeMechanism);
  login_.take(request, [this](Code code) {
    if (code != Code::kOk) return refuse(code);
    renew_principal(channel_.scope().connection(), identity_, candidate_.principal,
                    std::bind_front(&Renewal::end, this));
  });
}

void Renewal::end(RenewalResult result) {
  if (result == RenewalResult::kOtherUser) return refuse(Code::kCannotChangeUser);
  if (result == RenewalResult::kNoVhostAccess) return refuse(Code::kVhostAccessFailure);
  channel_.forget_grants();
  channel_.scope().authorise([this] {
    channel_.watch().check_rights();
    if (!channel_.scope().rights().has_questions()) channel_.wire().reply(Code::kOk);
  });
}

void Renewal::refuse(Code code) {
  channel_.wire().reply(code);
  on_refusal_();
}

}  // namespace coney::stream_protocol
