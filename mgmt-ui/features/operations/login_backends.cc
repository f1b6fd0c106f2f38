#include <boost/json.hpp>

#include "broker/topology/definitions/argument_json.h"
#include "mgmt-ui/base/body/json_body.h"
#include "mgmt-ui/features/operations/route_list.h"
#include "mgmt-ui/http/listing/listing.h"
#include "mgmt-ui/http/routing/forwarding.h"
#include "mgmt-ui/rabbitmq/resources/json_parts.h"
#include "mgmt-ui/views/health/node_views.h"

// The login backends for operators: how they are, and why they accept or refuse a user.

namespace coney::management {

namespace json = boost::json;

namespace {

std::int64_t milliseconds_of(std::chrono::system_clock::time_point time) {
  return time.time_since_epoch() / std::chrono::milliseconds(1);
}

json::object health_row(const Call& call, const BackendHealth& health) {
  const double requests = static_cast<double>(std::max<std::uint64_t>(health.requests, 1));
  LoginBackendView view{.name = std::string(to_string(health.backend)),
                        .node = call.config().node_name,
                        .allowed = health.outcomes[0],
                        .denied = health.outcomes[1],
                        .failed = health.outcomes[2],
                        .cache_hits = health.cache_hits,
                        .waiting = health.waiting,
                        .average_ms = health.seconds * 1000 / requests};
  if (health.failing_since) view.failing_since = milliseconds_of(*health.failing_since);
  if (!health.last_error.empty()) {
    view.last_error = json_text(health.last_error);
    view.failed_at = milliseconds_of(health.failed_at);
  }
  return view_row(view);
}

Reply list_backends(Call& call) {
  std::vector<json::object> rows = rows_in(call.others);
  for (const BackendHealth& health : call.services.logins().health())
    rows.push_back(health_row(call, health));
  return list(call.request, std::move(rows));
}

NodeRequest every_backend(const Call& call) {
  return get_request(call, call.request.path);
}

Reply clear_cache(Call& call) {
  call.services.logins().clear_cache();
  call.gate.forget_answers();
  return no_content();
}

void log_in(Call& call, const std::vector<ChainEntry>& chain, Credentials credentials,
            const Logins::Then& then) {
  auto outcome = call.services.logins().log_in(
      {chain, std::move(credentials), call.catalog(), call.services.suspension()}, then);
  if (outcome) then(std::move(*outcome));
}

// Unlike a login, whatever the user may do.
Reply authenticate(Call& call) {
  auto body = JsonBody::parse(call.request);
  if (!body) return body.error();
  const Credentials credentials{body->text("user"), body->text("password")};
  if (body->faults().any()) return bad_request(body->faults());
  return Later([&call, credentials](const Respond& respond) {
    log_in(call, call.config().logins.chain, credentials,
           [&call, respond, user = credentials.user](const LoginOutcome& outcome) {
             json::object answer{{"user", user}, {"authenticated", outcome.principal.has_value()}};
             if (outcome.principal)
               answer["tags"] = words_to_json(outcome.principal->tags(call.catalog()));
             respond(json_answer(answer));
           });
  });
}

// The questions that a client's operation would raise, in their order.
Permits::Questions questions_in(JsonBody& body, const std::string& address) {
  const auto vhost = body.optional_text("vhost"), permission = body.optional_text("permission");
  const auto queue = body.optional_text("queue"), exchange = body.optional_text("exchange");
  const auto key = body.optional_text("routing_key");
  if (!vhost && (queue || exchange)) body.faults().report("/vhost", "is required");
  if (key && !exchange) body.faults().report("/exchange", "is required with a routing key");
  if (!vhost) return {};
  Permits::Questions questions{Question{.vhost = *vhost, .client = address}.key()};
  bool is_known = !permission;
  for (const Access access : {Access::kConfigure, Access::kWrite, Access::kRead}) {
    if (permission && *permission != to_string(access)) continue;
    is_known = true;
    using enum Question::Kind;
    if (queue) questions.push_back(Question{kQueue, *vhost, access, *queue}.key());
    if (!exchange) continue;
    questions.push_back(
        Question{kExchange, *vhost, access, permission_name_of_exchange(*exchange)}.key());
    if (key && access != Access::kConfigure)
      questions.push_back(Question{kTopic, *vhost, access, *exchange, *key}.key());
  }
  if (!is_known) body.faults().report("/permission", "must be configure, write or read");
  return questions;
}

json::object with_verdict(json::object row, const Verdict& verdict) {
  row["outcome"] = to_string(verdict.outcome);
  row["reason"] = json_text(verdict.reason);
  return row;
}

json::array steps_of(const LoginOutcome& outcome) {
  constexpr std::array kRoles{"login", "authentication", "authorization"};
  json::array steps;
  for (const LoginOutcome::Step& step : outcome.steps) {
    steps.push_back(with_verdict({{"backend", to_string(step.backend)},
                                  {"role", kRoles.at(static_cast<std::size_t>(step.role))}},
                                 step.verdict));
  }
  return steps;
}

json::array checks_of(const Call& call, const KnownUser& user,
                      const Permits::Questions& questions) {
  json::array checks;
  for (const std::string& key : questions) {
    const Question question = Question::from_key(key);
    Verdict verdict;
    const auto at_once = user.principal.decide_at_once(call.catalog(), question, &verdict.reason);
    if (at_once == true) verdict.outcome = Verdict::Outcome::kAllowed;
    checks.push_back(with_verdict(
        {{"backend", to_string(user.principal.backends.authz)}, {"operation", to_string(question)}},
        at_once ? verdict : *user.permits.find(question)));
  }
  return checks;
}

void explain_outcome(Call& call, const LoginOutcome& outcome, const Permits::Questions& questions,
                     const Respond& respond) {
  json::object body{{"accepted", outcome.principal.has_value()}, {"steps", steps_of(outcome)}};
  if (!outcome.principal) return respond(json_answer(body));
  const auto user = std::make_shared<KnownUser>(KnownUser{*outcome.principal});
  const Principal& principal = user->principal;
  body["user"] = json_text(principal.name);
  body["tags"] = words_to_json(principal.tags(call.catalog()));
  body["loopback_only"] =
      std::ranges::count(call.services.live_settings().loopback_users, principal.name) != 0;
  if (principal.expires_at) body["expires_at"] = milliseconds_of(*principal.expires_at);
  auto finish = [&call, user, questions, body, respond]() mutable {
    body["checks"] = checks_of(call, *user, questions);
    respond(json_answer(body));
  };
  Permits::Questions open = questions;
  std::erase_if(open, [&](const std::string& key) {
    return user->find(call.catalog(), Question::from_key(key)).has_value();
  });
  if (open.empty()) return finish();
  user->permits.ask(call.services.logins(), principal, std::move(open), call.services.suspension(),
                    finish);
}

// Without a password, the login is that of a client with a certificate.
Reply explain_login(Call& call) {
  auto body = JsonBody::parse(call.request);
  if (!body) return body.error();
  const auto password = body->optional_text("password");
  const Credentials credentials{body->optional_text("user").value_or(""), password, !password};
  const LoginConfig& config = call.config().logins;
  const auto* chain = body->flag("http_api", false) ? &config.api_chain : &config.chain;
  const auto questions = questions_in(*body, body->optional_text("address").value_or("127.0.0.1"));
  if (body->faults().any()) return bad_request(body->faults());
  return Later([&call, chain, credentials, questions](const Respond& respond) {
    log_in(call, *chain, credentials, [&call, questions, respond](const LoginOutcome& outcome) {
      explain_outcome(call, outcome, questions, respond);
    });
  });
}

}  // namespace

void add_login_backends(RouteTable& table) {
  table.add("/api/coney/authenticate", {post(Need::kAdministrator, authenticate)});
  table.add("/api/coney/login/backends",
            {at_all_nodes(get(Need::kMonitoring, list_backends), every_backend)});
  table.add("/api/coney/login/cache", {at_all_nodes(del(Need::kAdministrator, clear_cache))});
  table.add("/api/coney/login/explain", {post(Need::kAdministrator, explain_login)});
}

}  // namespace coney::management
