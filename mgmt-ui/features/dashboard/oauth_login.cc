#include <fmt/format.h>

#include <boost/json.hpp>

#include "broker/access/login/backend_runner.h"
#include "broker/access/login/oauth/oauth_backend.h"
#include "mgmt-ui/features/dashboard/route_list.h"

// What the dashboard needs to log in at an identity provider. The browser runs the code flow, and
// then opens a session with the access token as its password.

namespace coney::management {

namespace json = boost::json;

namespace {

std::string metadata_url(const DashboardLoginConfig& login, const OauthProviderConfig& provider) {
  if (!login.metadata_url.empty()) return login.metadata_url;
  const std::string& base = login.provider_url.empty() ? provider.issuer : login.provider_url;
  return base.empty() ? "" : discovery_url(provider, base);
}

json::object option_of(const DashboardLoginConfig& login, const OauthProviderConfig& provider) {
  json::object endpoints;
  for (const auto& [name, url] :
       {std::pair("authorization_endpoint", &provider.authorization_endpoint),
        std::pair("token_endpoint", &provider.token_endpoint),
        std::pair("end_session_endpoint", &provider.end_session_endpoint)}) {
    if (!url->empty()) endpoints[name] = *url;
  }
  return {{"id", login.resource_server},
          {"label", login.label},
          {"authority", login.provider_url.empty() ? provider.issuer : login.provider_url},
          {"metadata_url", metadata_url(login, provider)},
          {"endpoints", std::move(endpoints)},
          {"client_id", login.client_id},
          {"has_secret", !login.client_secret.empty()},
          {"scopes", login.scopes},
          {"authorization_parameters", json::value_from(login.authorization_parameters)},
          {"token_parameters", json::value_from(login.token_parameters)}};
}

Reply show_options(Call& call) {
  const LoginConfig& config = call.config().logins;
  json::array providers;
  for (const DashboardLoginConfig& login : config.dashboard_logins) {
    const Provider& provider = call.services.logins().oauth()->provider_of(login.resource_server);
    providers.push_back(option_of(login, provider.config()));
  }
  const bool has_form =
      !config.api_refuses_passwords && (providers.empty() || !config.hides_password_form);
  return json_answer(json::object{{"passwords", has_form}, {"providers", std::move(providers)}});
}

// Anybody may call this, so the secret is added only to a grant that a user has given.
std::optional<FormFields> token_request_of(const Request& request,
                                           const DashboardLoginConfig& login) {
  FormFields fields = parse_query(request.body).value_or(Query());
  const auto grant = std::ranges::find(fields, "grant_type", &FormFields::value_type::first);
  if (std::ranges::count(fields, "grant_type", &FormFields::value_type::first) != 1 ||
      (grant->second != "authorization_code" && grant->second != "refresh_token"))
    return std::nullopt;
  // Some servers take another spelling of a name, such as grant.type, for the same parameter.
  constexpr std::array kStandard{"grant_type",    "code",  "code_verifier", "redirect_uri",
                                 "refresh_token", "scope", "resource"};
  std::erase_if(fields,
                [&](const auto& each) { return std::ranges::count(kStandard, each.first) == 0; });
  for (const auto& [name, value] : login.token_parameters) {
    if (std::ranges::count(kStandard, name) == 0) fields.emplace_back(name, value);
  }
  fields.emplace_back("client_id", login.client_id);
  fields.emplace_back("client_secret", login.client_secret);
  return fields;
}

SetupResult<HttpReply> ask_for_token(Provider& provider, const DashboardLoginConfig& login,
                                     const FormFields& fields) {
  const OauthProviderConfig& config = provider.config();
  const std::string document =
      config.issuer.empty() ? metadata_url(login, config) : discovery_url(config, config.issuer);
  const SetupResult<HttpUrl> url = config.token_endpoint.empty()
                                       ? provider.discover(document, "token_endpoint")
                                       : *HttpUrl::parse(config.token_endpoint);
  return url ? provider.client().request(*url, encode_form(fields)) : url.error();
}

Reply forward_token_request(Call& call) {
  const auto& logins = call.config().logins.dashboard_logins;
  const auto login =
      std::ranges::find(logins, call.name("id"), &DashboardLoginConfig::resource_server);
  if (login == logins.end() || login->client_secret.empty()) return no_such_object();
  const auto fields = token_request_of(call.request, *login);
  if (!fields) return bad_request("grant_type must be authorization_code or refresh_token");
  return Later([&call, client = *login, form = *fields](const Respond& respond) {
    const auto reply = std::make_shared<std::optional<HttpReply>>();
    const Wake wake = call.services.suspension()([reply, respond] {
      respond(*reply ? Answer{.status = (*reply)->status, .body = (*reply)->body}
                     : error_answer(502, "bad_gateway", "The identity provider does not answer."));
    });
    const auto ask = [oauth = call.services.logins().oauth(), client, form, reply] {
      auto got = ask_for_token(oauth->provider_of(client.resource_server), client, form);
      if (!got) return Verdict::failed(got.error().reason);
      if (!parse_json_object(got->body) || got->status < 200 || got->status >= 500)
        return Verdict::failed(
            fmt::format("the token endpoint has answered with status {}", got->status));
      *reply = std::move(*got);
      return (*reply)->status == 200 ? Verdict::allowed("") : Verdict::denied("");
    };
    call.services.logins().runner(BackendKind::kOauth2).run(ask, wake);
  });
}

// Providers have RabbitMQ's path registered. The dashboard's page does the work.
Reply go_to_dashboard(Call& call) {
  const std::string& target = call.request.target;
  Answer answer = empty_answer(302);
  answer.headers.emplace_back("location",
                              call.config().management.path_prefix + "/" +
                                  target.substr(std::min(target.find('?'), target.size())));
  answer.headers.emplace_back("referrer-policy", "no-referrer");
  return answer;
}

}  // namespace

void add_oauth_login(RouteTable& table) {
  Operation callback = get(Need::kNothing, go_to_dashboard);
  callback.any_type = true;
  table.add("/js/oidc-oauth/login-callback.html", {callback});
  table.add("/api/coney/login/options", {get(Need::kNothing, show_options)});
  table.add("/api/coney/login/token/{id}", {post(Need::kNothing, forward_token_request)});
}

}  // namespace coney::management
