#include "mgmt-ui/http/routing/api.h"

#include <boost/json.hpp>

#include "broker/base/log/log.h"
#include "mgmt-ui/http/access/forwarded_client.h"
#include "mgmt-ui/http/routing/forwarding.h"
#include "mgmt-ui/http/routing/passed_grants.h"
#include "mgmt-ui/http/routing/request_audit.h"
#include "mgmt-ui/http/routing/restrictions.h"

namespace coney::management {
namespace {

constexpr std::string_view kNoRoute = "HEAD, GET, OPTIONS";
constexpr std::string_view kUsualHeaders = "authorization, content-type, x-reason, x-vhost";

bool accepts_json(const Request& request) {
  const std::string_view accept = request.header("accept");
  if (accept.empty()) return true;
  for (std::string_view type : {"*/*", "application/*", "application/json"}) {
    if (accept.find(type) != accept.npos) return true;
  }
  return false;
}

bool is_safe(Method method) {
  return method == Method::kGet || method == Method::kHead || method == Method::kOptions;
}

void bind_names(const Route& route, Call& call) {
  for (std::size_t i = 0; i < route.pattern.size(); ++i) {
    const std::string_view segment = route.pattern[i];
    if (segment.starts_with('{')) call.names.emplace_back(segment.substr(1, segment.size() - 2), i);
  }
}

std::optional<std::string> existing_vhost_in(const Route& route, const Request& request,
                                             const Directory& directory) {
  for (std::size_t i = 0; i < route.pattern.size(); ++i) {
    if (route.pattern[i] == "{vhost}" && directory.find_vhost(request.path[i]))
      return request.path[i];
  }
  return std::nullopt;
}

void add_default(Answer& answer, std::string_view name, std::string_view value) {
  for (const auto& header : answer.headers) {
    if (header.first == name) return;
  }
  answer.headers.emplace_back(name, value);
}

// For the log: what follows may hold a password.
std::string endpoint_of(const Request& request) {
  constexpr std::size_t kSegments = 2;  // "/api/queues"
  std::string text;
  for (std::size_t n = 0; n != std::min(kSegments, request.path.size()); ++n) {
    text.append("/").append(request.path[n]);
  }
  return text;
}

// For whom may not see a vhost, it does not exist.
bool hides_vhost(const Operation& operation, const Call& call) {
  for (const auto& [name, segment] : call.names) {
    if (name != "vhost" || !call.vhost()) continue;
    const std::string& vhost = call.name("vhost");
    return operation.is_monitored ? !call.monitors(vhost) : !call.sees(vhost);
  }
  return false;
}

bool is_for_another_node(const Request& request, const Config& config) {
  const std::string_view node = request.header(kNodeHeader);
  return !node.empty() && node != config.node_name;
}

bool needs_current_statistics(const Operation& operation, const Request& request) {
  const bool is_wanted = request.header("cache-control") == "no-cache";
  return operation.is_current || (is_wanted && is_safe(request.method));
}

// Connections are no definitions, and can be closed without a majority.
bool deletes_from_cluster(const Call& call) {
  return call.request.method == Method::kDelete && call.catalog().nodes().size() > 1 &&
         call.request.path.at(1) != "connections" && call.request.path.at(1) != "stream";
}

// The rows of a long answer were chosen by what the caller saw at its start. `check` owns the call.
LoginCheck while_caller_sees_as_much(const Call& call, const LoginCheck& check) {
  if (!call.request.login) return check;
  std::vector<std::string> vhosts;
  for (const Vhost* vhost : call.directory.vhosts()) {
    if (call.caller.is_administrator()) break;
    if (call.sees(vhost->record->name)) vhosts.push_back(vhost->record->name);
  }
  const auto sees_as_much = [&call, before = call.caller, vhosts = std::move(vhosts)] {
    for (const Need need : {Need::kMonitoring, Need::kAdministrator}) {
      if (before.meets(need) && !call.caller.meets(need)) return false;
    }
    return std::ranges::all_of(vhosts, [&call](const std::string& vhost) {
      return !call.directory.find_vhost(vhost) || call.sees(vhost);
    });
  };
  return [check, sees_as_much](const ThenLogin& then) {
    check([sees_as_much, then](LoginState login) {
      then(sees_as_much() ? login : LoginState::kEnded);
    });
  };
}

}  // namespace

Api::Api(const Directory& directory, Services& services, RouteTable routes, Now now)
    : directory_(directory),
      services_(services),
      routes_(std::move(routes)),
      gate_(directory, services),
      snapshots_(directory, services),
      now_(now) {}

void Api::admit(Request head, const std::function<void(Admission)>& then) {
  if (!parse_target(head)) {
    Answer answer = empty_answer(400);
    answer.close = true;
    return then(std::move(answer));
  }
  if (!strip_prefix(head)) return then(no_such_object());
  head.peer = forwarded_client(head, services_.config().proxy_trusted_sources);
  const Route* route = routes_.find(head.path);
  if (!route) {
    Answer answer = outside(head);
    decorate(head, answer);
    return then(std::move(answer));
  }
  head.vhost = existing_vhost_in(*route, head, directory_);
  const auto finish = [this, route, head, then](Gate::Checked checked) {
    Admission admission = admit_caller(*route, head, std::move(checked));
    if (auto* answer = std::get_if<Answer>(&admission)) {
      answer->headers.emplace_back("allow", route->allow());
      decorate(head, *answer);
    }
    then(std::move(admission));
  };
  if (auto answer = check_method(*route, head)) return finish(std::move(*answer));
  if (!is_safe(head.method) && is_cross_site(head, services_.config())) {
    return finish(error_answer(403, "forbidden", "Cross-site requests are not allowed."));
  }
  if (need_of(*route->find(head.method), head) == Need::kNothing) return finish(Caller{});
  gate_.check(head, now_(), finish);
}

Need Api::need_of(const Operation& operation, const Request& request) const {
  if (is_for_another_node(request, services_.config())) return Need::kAdministrator;
  return is_guarded_reference(request, services_.config().management) ? Need::kManagement
                                                                      : operation.need;
}

bool Api::strip_prefix(Request& request) const {
  const std::string& prefix = services_.config().management.path_prefix;
  if (prefix.empty()) return true;
  Request own{.target = prefix};
  if (!parse_target(own) || own.path.size() > request.path.size()) return false;
  const auto end = request.path.begin() + static_cast<std::ptrdiff_t>(own.path.size());
  if (!std::equal(own.path.begin(), own.path.end(), request.path.begin())) return false;
  request.path.erase(request.path.begin(), end);
  return true;
}

// Neither an endpoint nor below one. While the node is stopped there are few.
Answer Api::outside(const Request& request) const {
  if (const auto wait = services_.cluster_wait()) {
    const std::string reason =
        "this command requires the 'rabbit' app to be running on the target node. The node is " +
        to_string(*wait);
    return error_answer(503, "wrong_state", boost::json::string(reason));
  }
  if (services_.app() != Services::App::kRunning) {
    return error_answer(503, "wrong_state",
                        "this command requires the 'rabbit' app to be running on the target node. "
                        "Start it with 'rabbitmqctl start_app'.");
  }
  Answer answer = no_such_object();
  answer.headers.emplace_back("allow", kNoRoute);
  if (request.path == std::vector<std::string>{"api"}) {
    answer = empty_answer(301);
    answer.headers.emplace_back("location",
                                services_.config().management.path_prefix + "/api/index.html");
  }
  return answer;
}

// None: there is a handler.
std::optional<Answer> Api::check_method(const Route& route, const Request& request) const {
  if (request.method == Method::kOptions) return empty_answer(200);
  if (!route.find(request.method)) return empty_answer(405);
  return std::nullopt;
}

std::shared_ptr<Call> Api::make_call(const Route& route, Request request, Caller caller) {
  auto call = std::make_shared<Call>(
      Call{std::move(request), std::move(caller), directory_, services_, gate_, snapshots_, {}});
  call->get_other = std::bind_front(&Api::get_other, this);
  call->check_login =
      std::bind_front(&Api::check_login, this, std::cref(*route.find(call->request.method)));
  bind_names(route, *call);
  return call;
}

void Api::check_login(const Operation& operation, Call& call, const ThenLogin& then) {
  if (!call.request.login) return then(LoginState::kValid);
  gate_.check(
      with_login_of(call.request), now_(), [this, &operation, &call, then](Gate::Checked checked) {
        if (const auto* refusal = std::get_if<Answer>(&checked))
          return then(refusal->status == 503 ? LoginState::kUnknown : LoginState::kEnded);
        call.caller = std::get<Caller>(std::move(checked));
        call.granted.clear();
        const bool is_valid =
            call.caller.meets(need_of(operation, call.request)) && !hides_vhost(operation, call);
        then(is_valid ? LoginState::kValid : LoginState::kEnded);
      });
}

// The news are the sessions that the gate has closed by itself.
void Api::tick() {
  snapshots_.tick();
  const std::string news = gate_.sessions().take_news(now_());
  if (!news.empty()) services_.share_logins(news, [] {});
}

void Api::get_other(const Call& call, std::string target, const Respond& then) {
  Request request{.target = std::move(target), .peer = call.request.peer};
  const Route* route = parse_target(request) ? routes_.find(request.path) : nullptr;
  const Operation* operation = route ? route->find(Method::kGet) : nullptr;
  if (!operation || !call.caller.meets(operation->need)) return then(no_such_object());
  auto other = make_call(*route, std::move(request), call.caller);
  if (hides_vhost(*operation, *other)) return then(no_such_object());
  carry_out({std::move(other), operation, 0, {}}, then);
}

Api::Admission Api::admit_caller(const Route& route, const Request& request,
                                 Gate::Checked checked) {
  if (auto* answer = std::get_if<Answer>(&checked)) return std::move(*answer);
  Caller& caller = std::get<Caller>(checked);
  const Operation& operation = *route.find(request.method);
  const Need need = need_of(operation, request);
  auto call = make_call(route, request, std::move(caller));
  if (!call->caller.meets(need)) {
    audit_refusal(route, *call);
    return not_authorised(refusal_text(need));
  }
  if (auto refusal = check_restrictions(*call)) return std::move(*refusal);
  if (is_safe(request.method) && !accepts_json(request) && !operation.any_type) {
    return empty_answer(406);
  }
  if (operation.need != Need::kNothing && hides_vhost(operation, *call)) {
    audit_refusal(route, *call);
    return not_found("Not Found");
  }
  call->is_current = needs_current_statistics(operation, request);
  if (need != Need::kNothing && !request.login) {
    call->request.login =
        std::make_shared<AdmittedLogin>(AdmittedLogin{call->caller.principal().backends.authn});
  }
  return Admitted{std::move(call), &operation, operation.max_body, route.allow(), &route};
}

void Api::answer_node(NodeRequest asked, Respond respond) {
  const Route* route = routes_.find(asked.request.path);
  const Operation* operation = route ? route->find(asked.request.method) : nullptr;
  if (!operation || is_for_another_node(asked.request, services_.config())) {
    return respond(no_such_object());
  }
  auto user = user_with_passed_grants(asked);
  if (!user) asked.request.login = gate_.relayed_login(asked);
  const bool is_local = asked.request.peer.local_user.has_value();
  auto call = make_call(*route, std::move(asked.request),
                        {std::move(asked.user), std::move(asked.tags), is_local, std::move(user)});
  if (!call->caller.meets(operation->need))
    return respond(not_authorised(refusal_text(operation->need)));
  call->is_passed_on = call->request.header(kNodeHeader).empty();
  call->is_current = !call->is_passed_on && needs_current_statistics(*operation, call->request);
  carry_out({std::move(call), operation, operation->max_body, {}}, std::move(respond));
}

void Api::carry_out(Admitted admitted, Respond respond) {
  Respond finish = [this, call = admitted.call, audited = admitted.audited,
                    check = admitted.login_check(), allow = std::move(admitted.allow),
                    respond = std::move(respond)](Answer answer) {
    if (audited) audit_request(*audited, *call, answer);
    answer.headers.emplace_back("allow", allow);
    decorate(call->request, answer);
    if (answer.rest) answer.owner = call;
    if (answer.rest) answer.check_login = while_caller_sees_as_much(*call, check);
    if (answer.events) answer.check_login = check;
    respond(std::move(answer));
  };
  if (is_for_another_node(admitted.call->request, services_.config())) {
    return relay(*admitted.call, finish);
  }
  if (deletes_from_cluster(*admitted.call)) {
    finish = retry_if_not_found(*admitted.operation, admitted.call, std::move(finish));
  }
  if (!admitted.call->is_current) return call_handler(*admitted.operation, *admitted.call, finish);
  services_.refresh_statistics(
      [&operation = *admitted.operation, call = admitted.call, finish = std::move(finish)] {
        call_handler(operation, *call, finish);
      });
}

// Callers take 404 to mean that the object is gone, but a node that is behind may not know it yet.
Respond Api::retry_if_not_found(const Operation& operation, std::shared_ptr<Call> call,
                                Respond respond) {
  return [&operation, call = std::move(call), respond = std::move(respond)](Answer answer) {
    if (answer.status != 404) return respond(std::move(answer));
    submit_logged(*call, CatchUp{}, [&operation, call, respond](const TopologyAnswer& caught_up) {
      caught_up.error ? respond(error_answer(*caught_up.error))
                      : call_handler(operation, *call, respond);
    });
  };
}

void Api::call_handler(const Operation& operation, Call& call, const Respond& respond) {
  try {
    call.unanswered.clear();
    const bool has_backend = call.caller.user && call.caller.user->principal.rights;
    if (operation.checks_before_forwarding && has_backend) operation.handler(call);
    Reply reply = dispatch(operation, call);
    if (!call.unanswered.empty()) {
      return call.ask_backend(
          [&operation, &call, respond] { call_handler(operation, call, respond); });
    }
    if (auto* answer = std::get_if<Answer>(&reply)) return respond(std::move(*answer));
    std::get<Later>(reply)(respond);
  } catch (const std::exception& error) {
    log::error(log::Category::kDefault, "HTTP: {} failed: {}", endpoint_of(call.request),
               error.what());
    respond(error_answer(500, "internal_error", "The request could not be carried out."));
  }
}

void Api::decorate(const Request& request, Answer& answer) const {
  add_default(answer, "cache-control", "no-cache");
  add_default(answer, "content-security-policy", "script-src 'self'; object-src 'self'");
  answer.headers.emplace_back("x-content-type-options", "nosniff");
  answer.headers.emplace_back("vary", "accept, accept-encoding, origin");
  for (const auto& given : services_.config().management.headers) {
    std::erase_if(answer.headers, [&given](const auto& own) { return own.first == given.first; });
    if (!given.second.empty()) answer.headers.emplace_back(given);
  }
  add_cors(request, answer);
}

void Api::add_cors(const Request& request, Answer& answer) const {
  const OriginAccess access = origin_access(request, services_.config());
  if (access == OriginAccess::kNone) return;
  const bool as_user = access == OriginAccess::kWithCredentials;
  answer.headers.emplace_back("access-control-allow-origin",
                              as_user ? std::string(request.header("origin")) : "*");
  if (as_user) answer.headers.emplace_back("access-control-allow-credentials", "true");
  if (request.method != Method::kOptions) return;
  const std::string_view wanted = request.header("access-control-request-headers");
  const auto max_age = services_.config().management.cors_max_age;
  answer.headers.emplace_back("access-control-max-age", std::to_string(max_age.count()));
  answer.headers.emplace_back("access-control-allow-methods", "GET, HEAD, PUT, POST, DELETE");
  answer.headers.emplace_back("access-control-allow-headers",
                              wanted.empty() ? kUsualHeaders : wanted);
}

}  // namespace coney::management
