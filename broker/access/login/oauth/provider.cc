#include "broker/access/login/oauth/provider.h"

#include <fmt/format.h>

#include <boost/json.hpp>
#include <filesystem>
#include <fstream>
#include <thread>

#include "broker/access/login/backend/words.h"

namespace coney {
namespace {

constexpr std::chrono::minutes kRefreshEvery{5};
constexpr std::chrono::seconds kRetryAfter{10};
constexpr std::chrono::seconds kBetweenFetches{2};
constexpr std::chrono::seconds kRequestTimeout{5};  // A client's handshake has ten.

std::optional<HttpUrl> usable_url(const OauthProviderConfig& config, std::string_view text) {
  auto url = HttpUrl::parse(text);
  return url && (url->is_tls || config.allows_http) ? url : std::nullopt;
}

// OpenID Connect Discovery, section 4.3. A last slash makes no difference, and Entra's document for
// several tenants has a placeholder for one segment.
bool is_same_issuer(std::string_view announced, std::string_view configured) {
  return std::ranges::equal(words_of(announced, "/"), words_of(configured, "/"),
                            [](const auto& theirs, const auto& ours) {
                              return theirs == ours || theirs == "{tenantid}";
                            });
}

std::string content_of(const std::string& file) {
  constexpr std::size_t kLongest = std::size_t{64} * 1024;
  std::error_code ignored;
  if (!std::filesystem::is_regular_file(file, ignored)) return {};
  std::string text(kLongest, '\0');
  std::ifstream input(file, std::ios::binary);
  input.read(text.data(), kLongest);
  text.resize(static_cast<std::size_t>(input.gcount()));
  return text;
}

SetupResult<Provider::Keys> own_keys_of(const OauthProviderConfig& config,
                                        const std::string& prefix) {
  Provider::Keys keys;
  for (const auto& [id, file] : config.key_files) {
    const auto key = SigningKey::from_text(content_of(file));
    if (!key) {
      return SetupError{
          fmt::format("{}signing_keys.{}: cannot read a public key or a certificate "
                      "from {}",
                      prefix, id, file)};
    }
    keys.emplace(id, *key);
  }
  for (const auto& [id, text] : config.inline_keys) {
    const auto key = SigningKey::from_text(text);
    if (!key)
      return SetupError{fmt::format("{}inline_signing_keys.{} is no signing key", prefix, id)};
    keys.emplace(id, *key);
  }
  return keys;
}

}  // namespace

std::string discovery_url(const OauthProviderConfig& config, std::string base) {
  while (base.ends_with('/')) base.pop_back();
  const auto& parameters = config.discovery_parameters;
  return fmt::format("{}{}{}{}{}", base, config.discovery_path.starts_with('/') ? "" : "/",
                     config.discovery_path, parameters.empty() ? "" : "?",
                     encode_form({parameters.begin(), parameters.end()}));
}

SetupResult<std::unique_ptr<Provider>> Provider::open(const OauthProviderConfig& config,
                                                      const std::string& prefix) {
  const std::string discovery = config.issuer.empty() ? "" : discovery_url(config, config.issuer);
  for (const auto& [key, url] :
       {std::pair("issuer", discovery), std::pair("jwks_uri", config.jwks_uri),
        std::pair("token_endpoint", config.token_endpoint)}) {
    if (!url.empty() && !usable_url(config, url))
      return SetupError{fmt::format("{}{} is no https URL", prefix, key)};
  }
  if (config.verifies_issuer && config.issuer.empty())
    return SetupError{fmt::format("{0}verify_iss needs {0}issuer", prefix)};
  auto keys = own_keys_of(config, prefix);
  if (!keys) return keys.error();
  auto client = HttpClient::open(config.tls, {kRequestTimeout, kRequestTimeout});
  if (!client) return SetupError{fmt::format("{}https: {}", prefix, client.error().reason)};
  auto provider = std::make_unique<Provider>(config, std::move(*keys), std::move(*client));
  if (provider->publishes_keys() || !provider->own_keys_.empty()) return provider;
  return SetupError{
      fmt::format("the backend oauth2 needs {0}issuer, {0}jwks_uri or "
                  "{0}signing_keys",
                  prefix)};
}

std::optional<Provider::Keys> Provider::read_key_set(std::string_view text) {
  const auto set = parse_json_object(text);
  const boost::json::value* list = set ? set->if_contains("keys") : nullptr;
  if (!list || !list->is_array()) return std::nullopt;
  Keys keys;
  for (const boost::json::value& jwk : list->get_array()) {
    const auto key = jwk.is_object() ? SigningKey::from_jwk(jwk.get_object()) : std::nullopt;
    // A secret that is published would let anybody sign.
    if (key && !key->is_secret())
      keys.emplace(text_field(jwk.get_object(), "kid").value_or("default"), *key);
  }
  return keys;
}

std::vector<SigningKey> Provider::find_keys(const std::string& id) const {
  const std::lock_guard lock(mutex_);
  std::vector<SigningKey> found;
  for (const Keys* keys : {&own_keys_, &published_keys_}) {
    for (auto [each, end] = keys->equal_range(id); each != end; ++each)
      found.push_back(each->second);
  }
  return found;
}

bool Provider::tick(Clock::time_point now) {
  client_->close_idle(now);
  const std::lock_guard lock(mutex_);
  if (!publishes_keys() || now < refresh_at_) return false;
  refresh_at_ = now + kRefreshEvery;
  return true;
}

Verdict Provider::fetch_keys(Clock::time_point asked) {
  std::unique_lock lock(mutex_);
  has_fetched_.wait(lock, [&] { return !is_fetching_ || fetch_began_ >= asked; });
  if (fetch_began_ >= asked) return last_fetch_;
  is_fetching_ = true;
  const Clock::time_point begins = std::max(Clock::now(), fetch_began_ + kBetweenFetches);
  lock.unlock();
  std::this_thread::sleep_until(begins);
  SetupResult<Keys> keys = SetupError{"an internal error has ended the request"};
  try {
    keys = download_keys();
  } catch (const std::exception&) {
    // The waiting logins get the error above.
  }
  lock.lock();
  is_fetching_ = false;
  fetch_began_ = begins;
  has_fetched_.notify_all();
  refresh_at_ = Clock::now() + (keys ? Clock::duration(kRefreshEvery) : kRetryAfter);
  if (keys) published_keys_ = std::move(*keys);
  return last_fetch_ = keys ? Verdict::allowed("") : Verdict::failed(keys.error().reason);
}

SetupResult<std::string> Provider::get(const HttpUrl& url) {
  auto reply = client_->request(url);
  if (!reply) return reply.error();
  if (reply->status == 200) return {boost::system::in_place_value, std::move(reply->body)};
  return SetupError{fmt::format("{} has answered with status {}", url.shown(), reply->status)};
}

SetupResult<HttpUrl> Provider::discover(const std::string& address, std::string_view field) {
  const auto place = usable_url(config_, address);
  if (!place) return SetupError{fmt::format("the provider has no issuer and no {}", field)};
  const auto text = get(*place);
  if (!text) return text.error();
  const auto document = parse_json_object(*text);
  const std::string issuer = document ? text_field(*document, "issuer").value_or("") : "";
  if (document && !config_.issuer.empty() && !is_same_issuer(issuer, config_.issuer)) {
    return SetupError{
        fmt::format("{} names another issuer, '{:.200}'; if the provider has two names, set {}",
                    place->shown(), issuer, field)};
  }
  const auto url = usable_url(config_, document ? text_field(*document, field).value_or("") : "");
  if (url) return *url;
  return SetupError{fmt::format("{} has no https URL as {}", place->shown(), field)};
}

SetupResult<Provider::Keys> Provider::download_keys() {
  const SetupResult<HttpUrl> url =
      config_.jwks_uri.empty() ? discover(discovery_url(config_, config_.issuer), "jwks_uri")
                               : *usable_url(config_, config_.jwks_uri);
  const SetupResult<std::string> text = url ? get(*url) : url.error();
  if (!text) return text.error();
  if (auto keys = read_key_set(*text)) return std::move(*keys);
  return SetupError{url->shown() + " is no JSON Web Key Set"};
}

}  // namespace coney
