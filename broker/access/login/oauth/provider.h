#pragma once
// An identity provider and its signing keys: those of the configuration, and those that it
// publishes. Published keys are fetched at the start, every five minutes, and when a token names an
// unknown key, but at most every two seconds. If a fetch fails, the last keys stay. Any thread.

#include <condition_variable>
#include <map>
#include <memory>
#include <mutex>

#include "broker/access/login/backend/backend.h"
#include "broker/access/login/http/http_client.h"
#include "broker/access/login/oauth/signing_key.h"

namespace coney {

class Provider {
 public:
  using Clock = Backend::Clock;
  using Keys = std::multimap<std::string, SigningKey>;  // By key id.

  // `prefix`: of its configuration keys, for errors.
  static SetupResult<std::unique_ptr<Provider>> open(const OauthProviderConfig& config,
                                                     const std::string& prefix);
  // Returns the public signing keys of a JSON Web Key Set, or nullopt if the text is none. Pure.
  static std::optional<Keys> read_key_set(std::string_view text);
  Provider(OauthProviderConfig config, Keys own_keys, std::unique_ptr<HttpClient> client)
      : config_(std::move(config)), own_keys_(std::move(own_keys)), client_(std::move(client)) {}

  const OauthProviderConfig& config() const { return config_; }
  std::vector<SigningKey> find_keys(const std::string& id) const;
  bool publishes_keys() const { return !config_.issuer.empty() || !config_.jwks_uri.empty(); }
  // Returns whether a fetch is due, once.
  bool tick(Clock::time_point now);

  // These may wait.
  // Gets keys that are no older than `asked`. So one request answers all the logins that have
  // arrived before it began, however many they are.
  Verdict fetch_keys(Clock::time_point asked);
  // Returns a URL of the discovery document at `address`, such as `token_endpoint`. The document
  // must name the configured issuer.
  SetupResult<HttpUrl> discover(const std::string& address, std::string_view field);
  HttpClient& client() { return *client_; }

 private:
  SetupResult<std::string> get(const HttpUrl& url);
  SetupResult<Keys> download_keys();

  const OauthProviderConfig config_;
  const Keys own_keys_;
  const std::unique_ptr<HttpClient> client_;

  mutable std::mutex mutex_;  // Guards the remaining fields.
  std::condition_variable has_fetched_;
  bool is_fetching_ = false;
  Clock::time_point fetch_began_ = Clock::time_point::min();  // Of the last fetch that has ended.
  Verdict last_fetch_;
  Keys published_keys_;
  Clock::time_point refresh_at_{};
};

// The URL of the discovery document below an issuer or a provider's address.
std::string discovery_url(const OauthProviderConfig& config, std::string base);

}  // namespace coney
