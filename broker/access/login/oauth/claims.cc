#include "broker/access/login/oauth/claims.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <boost/json.hpp>
#include <set>

#include "broker/access/login/backend/words.h"
#include "broker/access/login/oauth/authorization_details.h"
#include "broker/access/login/oauth/scopes.h"
#include "broker/access/login/oauth/token.h"

namespace coney {
namespace {

using Words = std::vector<std::string>;
using WallClock = std::chrono::system_clock;

// A claim is a text with blanks between its words, or a list of texts.
Words words_in(const boost::json::value* claim) {
  if (claim && claim->is_string()) return words_of(claim->get_string(), " ");
  Words words;
  if (!claim || !claim->is_array()) return words;
  for (const boost::json::value& each : claim->get_array()) {
    if (each.is_string()) words.emplace_back(std::string_view(each.get_string()));
  }
  return words;
}

class ScopeCollector {
 public:
  explicit ScopeCollector(const ResourceServerConfig& server) : server_(server) {}

  // A claim's own name may have dots, as the URLs have that Auth0 uses as names.
  void add(const boost::json::object& object, std::string_view path) {
    if (const boost::json::value* whole = object.if_contains(path)) return add_claim(*whole);
    for (std::size_t dot = path.find('.'); dot != path.npos; dot = path.find('.', dot + 1)) {
      if (const boost::json::value* inner = object.if_contains(path.substr(0, dot)))
        add_below(*inner, path.substr(dot + 1));
    }
  }

  // Aliases are expanded once, `more` is added, and then the prefix selects.
  Words finish(const Words& more) const {
    const std::string prefix = server_.scope_prefix.value_or(server_.id + ".");
    Words scopes;
    std::set<std::string> seen;
    const auto select = [&](const std::string& scope) {
      if (scope.starts_with(prefix) && seen.insert(scope).second)
        scopes.push_back(scope.substr(prefix.size()));
    };
    for (const std::string& word : found_) {
      select(word);
      const auto alias = server_.scope_aliases.find(word);
      if (alias != server_.scope_aliases.end())
        std::ranges::for_each(words_of(alias->second), select);
    }
    std::ranges::for_each(more, select);
    return scopes;
  }

  const Words& found() const { return found_; }

 private:
  void add_below(const boost::json::value& value, std::string_view path) {
    if (value.is_object()) return add(value.get_object(), path);
    if (!value.is_array()) return;
    for (const boost::json::value& each : value.get_array()) {
      if (each.is_object()) add(each.get_object(), path);
    }
  }

  // An object has the scopes of each resource server, without their prefix.
  void add_claim(const boost::json::value& claim) {
    const boost::json::object* by_server = claim.if_object();
    for (const std::string& word :
         words_in(by_server ? by_server->if_contains(server_.id) : &claim))
      found_.push_back(by_server ? server_.id + "." + word : word);
  }

  const ResourceServerConfig& server_;
  Words found_;
};

// Returns nullopt unless the claim is a number. Years after 2200 count as that year.
std::optional<WallClock::time_point> time_in(const boost::json::value& claim) {
  constexpr double kLatest = 7'258'118'400;
  if (!claim.is_number()) return std::nullopt;
  const std::chrono::duration<double> since(std::clamp(claim.to_number<double>(), 0.0, kLatest));
  return WallClock::time_point(std::chrono::duration_cast<WallClock::duration>(since));
}

// Returns why the token is not valid now, if it is not.
std::optional<std::string> check_time(const boost::json::object& claims, bool requires_expiry,
                                      WallClock::time_point now) {
  // The provider's clock may be ahead, and a new token is used at once.
  constexpr std::chrono::seconds kClockSkew{60};
  const auto seconds = [](WallClock::duration time) { return time / std::chrono::seconds(1); };
  if (const boost::json::value* claim = claims.if_contains("exp")) {
    const auto end = time_in(*claim);
    if (!end) return "the token's exp is no number";
    if (*end <= now) return fmt::format("the token expired {} seconds ago", seconds(now - *end));
  } else if (requires_expiry) {
    return "the token has no exp";
  }
  if (const boost::json::value* claim = claims.if_contains("nbf")) {
    const auto start = time_in(*claim);
    if (!start) return "the token's nbf is no number";
    if (*start > now + kClockSkew)
      return fmt::format("the token becomes valid in {} seconds", seconds(*start - now));
  }
  return std::nullopt;
}

std::string user_in(const boost::json::object& claims, const ResourceServerConfig& server) {
  for (const std::string& name : server.username_claims) {
    if (auto user = text_field(claims, name); user && !user->empty()) return *user;
  }
  return "unknown";
}

}  // namespace

std::variant<const ResourceServerConfig*, Verdict> resource_server_of(
    const boost::json::object& claims, const OauthConfig& config) {
  const Words audiences = words_in(claims.if_contains("aud"));
  const ResourceServerConfig *named = nullptr, *lenient = nullptr;
  Words ids;
  bool has_several_lenient = false;
  for (const ResourceServerConfig& server : config.resource_servers) {
    if (server.id.empty()) continue;
    ids.push_back(server.id);
    if (!server.verifies_audience && !lenient) lenient = &server;
    has_several_lenient |= !server.verifies_audience && lenient->id != server.id;
    if (std::ranges::count(audiences, server.id) == 0) continue;
    if (named && named->id != server.id)
      return Verdict::denied("the token's aud names more than one resource server");
    named = &server;
  }
  if (named) return named;
  if (lenient && !has_several_lenient) return lenient;
  return Verdict::denied(fmt::format("the token's aud lacks '{}'", fmt::join(ids, "' or '")));
}

LoginAnswer read_claims(const boost::json::object& claims, const ResourceServerConfig& server,
                        const OauthProviderConfig& provider, WallClock::time_point now) {
  if (auto fault = check_time(claims, server.requires_expiry, now))
    return {Verdict::denied(*fault)};
  if (provider.verifies_issuer && text_field(claims, "iss") != provider.issuer)
    return {Verdict::denied(fmt::format("the token's iss is not '{}'", provider.issuer))};
  if (const boost::json::value* scope = claims.if_contains("scope"); scope && scope->is_object())
    return {Verdict::denied("the token's scope is neither a text nor a list")};
  ScopeCollector collector(server);
  collector.add(claims, "scope");
  collector.add(claims, "authorization.permissions.scopes");
  for (const std::string& path : words_of(server.additional_scopes_key))
    collector.add(claims, path);
  const Words scopes = collector.finish(scopes_in_details(claims, server));
  constexpr std::size_t kMostScopes = 2048;  // As in RabbitMQ.
  if (scopes.size() > kMostScopes) return {Verdict::denied("the token has too many scopes")};
  const std::string reason =
      !scopes.empty()
          ? fmt::format("the token is valid, with the scopes {}", fmt::join(scopes, " "))
          : fmt::format("the token is valid, but none of its scopes ({}) has the prefix '{}'",
                        fmt::join(collector.found(), " "),
                        server.scope_prefix.value_or(server.id + "."));
  LoginAnswer answer{.verdict = Verdict::allowed(reason),
                     .user = user_in(claims, server),
                     .rights = std::make_shared<Scopes>(scopes, claims)};
  constexpr std::string_view kTag = "tag:";
  for (const std::string& scope : scopes) {
    if (scope.starts_with(kTag)) answer.tags.push_back(scope.substr(kTag.size()));
  }
  if (const boost::json::value* end = claims.if_contains("exp")) answer.expires_at = time_in(*end);
  return answer;
}

}  // namespace coney
