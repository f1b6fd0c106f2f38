#include "broker/access/login/http/http_backend.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <boost/algorithm/string/case_conv.hpp>

#include "broker/access/login/backend/words.h"
#include "broker/access/login/http/http_client.h"

namespace coney {
namespace {

class HttpBackend final : public Backend, public std::enable_shared_from_this<HttpBackend> {
 public:
  struct Urls {
    HttpUrl user, vhost, resource, topic;
  };

  HttpBackend(const HttpBackendConfig& config, Urls urls, std::unique_ptr<HttpClient> client)
      : posts_(config.posts),
        discloses_reasons_(config.discloses_reasons),
        urls_(std::move(urls)),
        client_(std::move(client)) {}

  std::optional<LoginAnswer> log_in_at_once(const Credentials& /*credentials*/) override {
    return std::nullopt;
  }
  LoginAnswer log_in(const Credentials& credentials, Clock::time_point asked) override;
  bool tick(Clock::time_point now) override {
    client_->close_idle(now);
    return false;
  }

  Verdict decide(const std::string& user, const std::string& tags,
                 const std::optional<std::string>& client_id, const Question& question) {
    FormFields fields{{"username", user}, {"vhost", std::string(question.vhost)}};
    const bool is_vhost = question.kind == Question::Kind::kVhost;
    if (is_vhost) {
      fields.emplace_back("ip", question.client.value_or(""));
    } else {
      fields.emplace_back("resource", to_string(question.kind));
      fields.emplace_back("name", question.name);
      fields.emplace_back("permission", to_string(question.access));
    }
    fields.emplace_back("tags", tags);
    if (client_id) fields.emplace_back("client_id", *client_id);
    const bool is_topic = question.kind == Question::Kind::kTopic;
    if (is_topic) {
      fields.emplace_back("routing_key", question.routing_key);
      if (question.client) fields.emplace_back("variable_map.client_id", *question.client);
      fields.emplace_back("variable_map.username", user);
      fields.emplace_back("variable_map.vhost", question.vhost);
    }
    const HttpUrl& url = is_vhost ? urls_.vhost : is_topic ? urls_.topic : urls_.resource;
    LoginAnswer answer = ask(url, fields);
    if (answer.tags.empty()) return std::move(answer.verdict);
    return Verdict::failed(url.shown() + " has answered with words after 'allow'");
  }

 private:
  LoginAnswer ask(const HttpUrl& url, const FormFields& fields) {
    const auto reply = posts_ ? client_->request(url, encode_form(fields))
                              : client_->request(url.with_query(fields));
    if (!reply) return {Verdict::failed(reply.error().reason)};
    if (reply->status != 200 && reply->status != 201) {
      return {Verdict::failed(
          fmt::format("{} has answered with status {}", url.shown(), reply->status))};
    }
    LoginAnswer answer = read_http_answer(reply->body);
    answer.verdict.reason = fmt::format("{} {}", url.shown(), answer.verdict.reason);
    return answer;
  }

  friend class HttpRights;
  const bool posts_, discloses_reasons_;
  const Urls urls_;
  const std::unique_ptr<HttpClient> client_;
};

class HttpRights final : public Rights {
 public:
  HttpRights(std::shared_ptr<HttpBackend> backend, const LoginAnswer& login,
             std::optional<std::string> client_id)
      : backend_(std::move(backend)),
        user_(login.user),
        tags_(fmt::format("{}", fmt::join(login.tags, " "))),
        client_id_(std::move(client_id)) {}

  std::optional<bool> decide_at_once(const Question& /*question*/,
                                     std::string* /*reason*/) const override {
    return std::nullopt;
  }
  Verdict ask_server(const Question& question) const override {
    Verdict verdict = backend_->decide(user_, tags_, client_id_, question);
    if (!verdict.for_client.empty()) verdict.reason += ": " + verdict.for_client;
    if (!backend_->discloses_reasons_) verdict.for_client.clear();
    return verdict;
  }

 private:
  const std::shared_ptr<HttpBackend> backend_;
  const std::string user_, tags_;
  const std::optional<std::string> client_id_;
};

LoginAnswer HttpBackend::log_in(const Credentials& credentials, Clock::time_point /*asked*/) {
  FormFields fields{{"username", credentials.user}};
  if (credentials.password) fields.emplace_back("password", *credentials.password);
  if (credentials.client_id) {
    fields.emplace_back("vhost", credentials.vhost.value_or(""));
    fields.emplace_back("client_id", *credentials.client_id);
  }
  LoginAnswer answer = ask(urls_.user, fields);
  // An application may repeat the password in its reason, which would then reach the log.
  const std::string said = std::exchange(answer.verdict.for_client, {});
  const std::string password = credentials.password.value_or("");
  if (!said.empty() && (password.empty() || said.find(password.substr(0, 32)) == said.npos))
    answer.verdict.reason += ": " + said;
  if (!answer.verdict.is_allowed()) return answer;
  answer.user = credentials.user;
  if (credentials.tags) answer.tags = *credentials.tags;
  answer.rights = std::make_shared<HttpRights>(shared_from_this(), answer, credentials.client_id);
  return answer;
}

}  // namespace

LoginAnswer read_http_answer(std::string_view body) {
  constexpr std::size_t kLongestReason = 200;
  std::vector<std::string> words = words_of(body);
  const std::string first = words.empty() ? "" : boost::to_lower_copy(words.front());
  if (first != "allow" && first != "deny")
    return {Verdict::failed("has answered with neither 'allow' nor 'deny'")};
  words.erase(words.begin());
  if (first == "deny") {
    return {{Verdict::Outcome::kDenied, "has answered 'deny'",
             fmt::format("{}", fmt::join(words, " ")).substr(0, kLongestReason)}};
  }
  for (std::string& tag : words) boost::to_lower(tag);
  return {.verdict = Verdict::allowed("has answered 'allow'"), .tags = std::move(words)};
}

SetupResult<std::shared_ptr<Backend>> open_http_backend(const HttpBackendConfig& config) {
  HttpBackend::Urls urls;
  for (const auto& [key, text, url] :
       {std::tuple("user", &config.user_path, &urls.user),
        std::tuple("vhost", &config.vhost_path, &urls.vhost),
        std::tuple("resource", &config.resource_path, &urls.resource),
        std::tuple("topic", &config.topic_path, &urls.topic)}) {
    const auto parsed = HttpUrl::parse(*text);
    if (!parsed) return SetupError{fmt::format("auth_http.{}_path is no http or https URL", key)};
    *url = *parsed;
  }
  constexpr std::size_t kLongestBody = std::size_t{64} * 1024;
  auto client = HttpClient::open(config.tls,
                                 {config.connection_timeout, config.request_timeout, kLongestBody});
  if (!client) return SetupError{"auth_http.ssl_options: " + client.error().reason};
  return std::make_shared<HttpBackend>(config, std::move(urls), std::move(*client));
}

}  // namespace coney
