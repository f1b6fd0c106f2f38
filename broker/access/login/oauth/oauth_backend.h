#pragma once
// The backend `oauth2`: the password is a JSON Web Token, whose scopes are the user's permissions.
// A token with a known key is verified at once, so a provider that is down delays no such login.

#include <map>
#include <memory>

#include "broker/access/login/backend/backend.h"
#include "broker/access/login/oauth/provider.h"

namespace coney {

class OauthBackend final : public Backend {
 public:
  using Providers = std::map<std::string, std::unique_ptr<Provider>>;

  static SetupResult<std::shared_ptr<OauthBackend>> open(const OauthConfig& config);
  OauthBackend(OauthConfig config, Providers providers)
      : config_(std::move(config)), providers_(std::move(providers)) {}

  std::optional<LoginAnswer> log_in_at_once(const Credentials& credentials) override {
    return verify(credentials, std::nullopt);
  }
  LoginAnswer log_in(const Credentials& credentials, Clock::time_point asked) override {
    return *verify(credentials, asked);
  }
  bool tick(Clock::time_point now) override;
  Verdict refresh() override;

  // REQUIRES: the resource server is configured.
  Provider& provider_of(std::string_view resource_server) const;

 private:
  // Waits for the provider's keys only if it is told when the login has arrived.
  std::optional<LoginAnswer> verify(const Credentials& credentials,
                                    std::optional<Clock::time_point> asked) const;

  const OauthConfig config_;
  const Providers providers_;  // Those that a resource server uses.
};

}  // namespace coney
