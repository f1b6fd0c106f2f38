#pragma once
// One login by SASL, whatever frames carry it. Used on the connection's shard.

#include <optional>
#include <string_view>
#include <vector>

#include "broker/client/admission.h"
#include "broker/model/auth/sasl.h"

namespace coney {

class SaslLogin {
 public:
  // The ways in which a protocol departs from auth_mechanisms.
  struct Terms {
    bool has_default_anonymous = false;  // ANONYMOUS needs no entry there, as in RabbitMQ 4.
    bool has_certificate_login = false;  // EXTERNAL needs none.
  };
  // If neither is set, the result comes later.
  struct Step {
    std::optional<std::string_view> challenge{};  // The client has to respond again.
    std::optional<Admission::Result> result{};
  };

  // The references outlive it. `identity` is that of the admission, and gets the mechanism.
  SaslLogin(Admission& admission, ConnectionIdentity& identity, Terms terms)
      : admission_(admission), identity_(identity), terms_(terms) {}

  std::vector<std::string_view> mechanisms() const;
  // Returns false if the mechanism is not offered. Naming it again continues its exchange.
  bool choose(std::string_view name);
  // Both REQUIRE that choose() has succeeded.
  SaslMechanism mechanism() const { return exchange_->mechanism(); }
  Step respond(std::string_view response, const Admission::Later& later);

 private:
  const Config& config() const { return admission_.environment().config; }
  bool offers(SaslMechanism mechanism) const;
  std::optional<Admission::Result> log_in(const SaslStep& step, const Admission::Later& later);

  Admission& admission_;
  ConnectionIdentity& identity_;
  const Terms terms_;
  std::optional<SaslExchange> exchange_;
};

}  // namespace coney
