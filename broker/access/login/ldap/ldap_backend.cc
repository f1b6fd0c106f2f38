#include "broker/access/login/ldap/ldap_backend.h"

#include <fmt/format.h>

#include "broker/access/login/ldap/ldap_servers.h"
#include "broker/config/advanced/term_values.h"

namespace coney {
namespace {

using BindAs = LdapConfig::Bind::As;

struct LdapQueries {
  LdapQuery vhost, resource, topic;
  std::vector<std::pair<std::string, LdapQuery>> tags;

  const LdapQuery& about(const Question& question) const {
    using enum Question::Kind;
    return question.kind == kVhost ? vhost : question.kind == kTopic ? topic : resource;
  }
};

// Binds at the first search, so that a query which needs no directory needs no server.
class BoundDirectory final : public LdapDirectory {
 public:
  BoundDirectory(LdapServers::Session& session, const LdapConfig::Bind& account, bool is_bound)
      : session_(session), account_(account), is_bound_(is_bound) {}

  SetupResult<Found> search(const LdapSearch& search) override {
    if (!is_bound_ && !fault_) bind();
    return fault_ ? *fault_ : session_.search(search);
  }
  // The user's password has changed since the login, which is no failure of the server.
  bool refuses_user() const { return is_refused_ && account_.as == BindAs::kUser; }

 private:
  void bind() {
    const auto bound = session_.bind(account_.dn, account_.password);
    is_bound_ = bound && *bound;
    is_refused_ = bound && !*bound;
    if (!bound) fault_ = bound.error();
    if (is_refused_) fault_ = {fmt::format("the server refuses the bind as '{}'", account_.dn)};
  }

  LdapServers::Session& session_;
  const LdapConfig::Bind& account_;
  bool is_bound_, is_refused_ = false;
  std::optional<SetupError> fault_;
};

class AbsentDirectory final : public LdapDirectory {
 public:
  SetupResult<Found> search(const LdapSearch& /*search*/) override { return SetupError{}; }
};

class LdapRights final : public Rights {
 public:
  LdapRights(std::shared_ptr<LdapServers> servers, std::shared_ptr<const LdapQueries> queries,
             LdapVariables user, LdapConfig::Bind account)
      : servers_(std::move(servers)),
        queries_(std::move(queries)),
        user_(std::move(user)),
        account_(std::move(account)) {}

  std::optional<bool> decide_at_once(const Question& question, std::string* reason) const override {
    const LdapQuery& query = queries_->about(question);
    if (query.kind != LdapQuery::Kind::kConstant) return std::nullopt;
    if (reason) {
      AbsentDirectory none;
      *reason = query.evaluate({}, none).reason;
    }
    return query.constant;
  }

  bool allows_every_key(const Question& question) const override {
    return decide_at_once(question, nullptr) == true;
  }

  Verdict ask_server(const Question& question) const override {
    LdapServers::Session session(*servers_);
    BoundDirectory directory(session, account_, false);
    Verdict verdict = queries_->about(question).evaluate(variables_of(question), directory);
    if (verdict.has_failed() && directory.refuses_user())
      verdict.outcome = Verdict::Outcome::kDenied;
    return verdict;
  }

 private:
  LdapVariables variables_of(const Question& question) const {
    LdapVariables variables = user_;
    variables["vhost"] = question.vhost;
    if (question.kind == Question::Kind::kVhost) return variables;
    variables["resource"] = to_string(question.kind);
    variables["name"] = question.name;
    variables["permission"] = to_string(question.access);
    if (question.kind != Question::Kind::kTopic) return variables;
    variables["routing_key"] = question.routing_key;
    variables["variable_map.username"] = user_.at("username");
    variables["variable_map.vhost"] = question.vhost;
    if (question.client) variables["variable_map.client_id"] = *question.client;
    return variables;
  }

  const std::shared_ptr<LdapServers> servers_;
  const std::shared_ptr<const LdapQueries> queries_;
  const LdapVariables user_;
  const LdapConfig::Bind account_;  // That runs the queries.
};

class LdapBackend final : public Backend {
 public:
  LdapBackend(LdapConfig config, LdapQueries queries, std::unique_ptr<LdapServers> servers)
      : config_(std::move(config)),
        queries_(std::make_shared<LdapQueries>(std::move(queries))),
        servers_(std::move(servers)) {}

  // A server may take a bind with an empty password for an anonymous one, and accept it.
  std::optional<LoginAnswer> log_in_at_once(const Credentials& credentials) override {
    if (credentials.user.empty()) return LoginAnswer{Verdict::denied("the user name is empty")};
    if (credentials.password == "") return LoginAnswer{Verdict::denied("the password is empty")};
    if (credentials.password ||
        (credentials.is_vouched_for && config_.other_bind.as != BindAs::kUser))
      return std::nullopt;
    return LoginAnswer{Verdict::denied("a login without a password needs auth_ldap.other_bind")};
  }

  LoginAnswer log_in(const Credentials& credentials, Clock::time_point /*asked*/) override {
    LdapServers::Session session(*servers_);
    LdapVariables user = variables_of_user(credentials.user);
    user["user_dn"] = fill_dn(config_.user_dn_pattern, user);
    if (auto refusal = identify(session, credentials.password, user)) return {*refusal};
    const bool is_as_user = config_.other_bind.as == BindAs::kUser;
    const LdapConfig::Bind account =
        is_as_user ? LdapConfig::Bind{BindAs::kUser, bind_name(user), *credentials.password}
                   : config_.other_bind;
    LoginAnswer answer{Verdict::allowed(fmt::format("the user is '{}'", user["user_dn"])),
                       credentials.user};
    BoundDirectory directory(session, account, is_as_user);
    if (credentials.vhost) user["vhost"] = *credentials.vhost;
    for (const auto& [tag, query] : queries_->tags) {
      const Verdict verdict = query.evaluate(user, directory);
      if (verdict.has_failed()) return {verdict};
      if (verdict.is_allowed()) answer.tags.push_back(tag);
      answer.verdict.reason +=
          fmt::format("; tag {} {}: {}", tag, to_string(verdict.outcome), verdict.reason);
    }
    answer.rights = std::make_shared<LdapRights>(servers_, queries_, std::move(user), account);
    return answer;
  }

  bool tick(Clock::time_point now) override {
    servers_->tick(now);
    return false;
  }

 private:
  bool looks_up() const { return !config_.dn_lookup_attribute.empty(); }
  bool looks_up_first() const { return looks_up() && config_.dn_lookup_bind.as != BindAs::kUser; }

  std::string bind_name(const LdapVariables& user) const {
    if (looks_up_first()) return user.at("user_dn");
    const std::string& own = config_.user_bind_pattern;
    return fill_dn(own.empty() ? config_.user_dn_pattern : own, user);
  }

  // Checks the password, if there is one, and finds the user's DN. Returns a refusal, or nullopt.
  std::optional<Verdict> identify(LdapServers::Session& session,
                                  const std::optional<std::string>& password,
                                  LdapVariables& user) const {
    if (looks_up_first()) {
      BoundDirectory directory(session, config_.dn_lookup_bind, false);
      if (auto failure = look_up_dn(directory, user)) return failure;
    }
    if (password) {
      const std::string name = bind_name(user);
      const auto bound = session.bind(name, *password);
      if (!bound) return Verdict::failed(bound.error().reason);
      if (!*bound) return Verdict::denied(fmt::format("the server refuses the bind as '{}'", name));
    }
    if (!looks_up() || looks_up_first()) return std::nullopt;
    BoundDirectory directory(session, config_.other_bind, password.has_value());
    return look_up_dn(directory, user);
  }

  // As in RabbitMQ, the pattern stands for the DN unless exactly one entry is found.
  std::optional<Verdict> look_up_dn(LdapDirectory& directory, LdapVariables& user) const {
    const auto found = directory.search(
        {config_.dn_lookup_base, LdapSearch::Scope::kSubtree,
         equality_filter(config_.dn_lookup_attribute, fill_text(config_.user_dn_pattern, user))});
    if (!found) return Verdict::failed(found.error().reason);
    if (!*found) return Verdict::failed(fmt::format("'{}' does not exist", config_.dn_lookup_base));
    if ((*found)->size() == 1) user["user_dn"] = (*found)->front();
    return std::nullopt;
  }

  const LdapConfig config_;
  const std::shared_ptr<const LdapQueries> queries_;
  const std::shared_ptr<LdapServers> servers_;
};

std::optional<std::string> add_query(const std::string& name, const erlang::Term& term,
                                     const std::string& group_base, LdapQueries& queries) {
  const auto read = [&group_base](const erlang::Term& from, LdapQuery& into) {
    auto query = LdapQuery::parse(from, group_base);
    if (query) into = std::move(*query);
    return query ? std::nullopt : std::optional(query.error().reason);
  };
  if (name == "vhost_access") return read(term, queries.vhost);
  if (name == "resource_access") return read(term, queries.resource);
  if (name == "topic_access") return read(term, queries.topic);
  if (term.kind != erlang::Term::Kind::kList ||
      !std::ranges::all_of(term.elements, advanced::is_property))
    return "expected a list of {Tag, Query}";
  for (const erlang::Term& pair : term.elements) {
    LdapQuery& query = queries.tags.emplace_back(pair.elements[0].text, LdapQuery()).second;
    if (auto fault = read(pair.elements[1], query)) return fault;
  }
  return std::nullopt;
}

}  // namespace

SetupResult<std::shared_ptr<Backend>> open_ldap_backend(const LdapConfig& config) {
  const std::string& group_base =
      config.group_lookup_base.empty() ? config.dn_lookup_base : config.group_lookup_base;
  LdapQueries queries;
  for (const auto& [name, term] : config.queries) {
    if (const auto fault = add_query(name, term, group_base, queries))
      return SetupError{fmt::format("auth_ldap.queries.{}: {}", name, *fault)};
  }
  auto servers = LdapServers::open(config);
  if (!servers) return servers.error();
  return std::make_shared<LdapBackend>(config, std::move(queries), std::move(*servers));
}

}  // namespace coney
