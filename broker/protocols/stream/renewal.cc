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
    candidate_.user == identity_.user ? take_rights() : refuse(Code::kCannotChangeUser);
  });
}

void Renewal::take_rights() {
  identity_.principal = candidate_.principal;
  channel_.forget_grants();
  channel_.scope().authorise([this] {
    ClientScope& client = channel_.scope();
    const std::string address = identity_.client.host();
    if (client.decide({.vhost = identity_.vhost, .client = address}) == false)
      return refuse(Code::kVhostAccessFailure);
    if (client.rights().has_questions()) return;
    channel_.watch().check_rights();
    if (!client.rights().has_questions()) channel_.wire().reply(Code::kOk);
  });
}

void Renewal::refuse(Code code) {
  channel_.wire().reply(code);
  on_refusal_();
}

}  // namespace coney::stream_protocol
