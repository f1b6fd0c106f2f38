#include "broker/access/login/oauth/oauth_backend.h"

#include <fmt/format.h>

#include <algorithm>

#include "broker/access/login/oauth/claims.h"

namespace coney {
namespace {

// Of a token that is not verified yet, for the log.
std::string shortened(const std::string& text) {
  constexpr std::size_t kLongest = 64;
  return text.substr(0, kLongest);
}

std::optional<Verdict> check_signature(const Token& token, const std::vector<SigningKey>& keys) {
  if (std::ranges::any_of(keys, [&token](const SigningKey& key) { return key.verifies(token); }))
    return std::nullopt;
  if (std::ranges::any_of(keys,
                          [&token](const SigningKey& key) { return key.fits(token.algorithm); }))
    return Verdict::denied("the token's signature is wrong");
  return Verdict::denied(
      fmt::format("the algorithm '{}' does not fit the token's key", shortened(token.algorithm)));
}

}  // namespace

SetupResult<std::shared_ptr<OauthBackend>> OauthBackend::open(const OauthConfig& config) {
  Providers providers;
  for (const ResourceServerConfig& server : config.resource_servers) {
    const std::string& name = server.provider;
    if (server.id.empty() || providers.contains(name)) continue;
    auto provider = Provider::open(
        config.providers.at(name),
        name.empty() ? "auth_oauth2." : fmt::format("auth_oauth2.oauth_providers.{}.", name));
    if (!provider) return provider.error();
    providers[name] = std::move(*provider);
  }
  return std::make_shared<OauthBackend>(config, std::move(providers));
}

std::optional<LoginAnswer> OauthBackend::verify(const Credentials& credentials,
                                                std::optional<Clock::time_point> asked) const {
  const auto token = Token::parse(credentials.password.value_or(""));
  if (!token) return LoginAnswer{Verdict::denied("the password is no JSON Web Token")};
  const auto found = resource_server_of(token->claims, config_);
  if (const auto* refusal = std::get_if<Verdict>(&found)) return LoginAnswer{*refusal};
  const ResourceServerConfig& server = *std::get<const ResourceServerConfig*>(found);
  Provider& provider = *providers_.at(server.provider);
  const std::vector<std::string>& accepted = provider.config().algorithms;
  if (token->algorithm == "none" ||
      (!accepted.empty() && std::ranges::count(accepted, token->algorithm) == 0)) {
    return LoginAnswer{Verdict::denied(
        fmt::format("the algorithm '{}' is not accepted", shortened(token->algorithm)))};
  }
  const std::string id = token->key_id.value_or(provider.config().default_key);
  std::vector<SigningKey> keys = provider.find_keys(id);
  if (keys.empty() && provider.publishes_keys()) {
    if (!asked) return std::nullopt;
    if (Verdict fetched = provider.fetch_keys(*asked); fetched.has_failed())
      return LoginAnswer{fetched};
    keys = provider.find_keys(id);
  }
  if (keys.empty())
    return LoginAnswer{Verdict::denied(fmt::format("the key '{}' is unknown", shortened(id)))};
  if (auto refusal = check_signature(*token, keys)) return LoginAnswer{*refusal};
  return read_claims(token->claims, server, provider.config(), std::chrono::system_clock::now());
}

bool OauthBackend::tick(Clock::time_point now) {
  bool is_due = false;
  for (const auto& [name, provider] : providers_) is_due |= provider->tick(now);
  return is_due;
}

Verdict OauthBackend::refresh() {
  Verdict outcome = Verdict::allowed("");
  for (const auto& [name, provider] : providers_) {
    if (!provider->publishes_keys()) continue;
    if (Verdict fetched = provider->fetch_keys(Clock::now()); fetched.has_failed())
      outcome = fetched;
  }
  return outcome;
}

Provider& OauthBackend::provider_of(std::string_view resource_server) const {
  // Of two entries with one id, the later is the more specific.
  const auto& servers = config_.resource_servers;
  const auto found = std::ranges::find(servers.rbegin(), servers.rend(), resource_server,
                                       &ResourceServerConfig::id);
  return *providers_.at(found->provider);
}

}  // namespace coney
