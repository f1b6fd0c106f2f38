#include <boost/beast/core/detail/base64.hpp>
#include <boost/json.hpp>

#include "mgmt-ui/base/body/json_body.h"
#include "mgmt-ui/rabbitmq/resources/json_parts.h"
#include "mgmt-ui/rabbitmq/resources/resources.h"

// Logging in with a form, for the dashboard: the cookie stands for the credentials from then on.

namespace coney::management {

namespace json = boost::json;

namespace {

std::string base64(std::string_view text) {
  namespace codec = boost::beast::detail::base64;
  std::string encoded(codec::encoded_size(text.size()), '\0');
  encoded.resize(codec::encode(encoded.data(), text.data(), text.size()));
  return encoded;
}

boost::system::result<Credentials, Answer> credentials_of(const Request& request) {
  if (request.header("content-type").starts_with("application/json")) {
    auto body = JsonBody::parse(request);
    if (!body) return body.error();
    Credentials read{body->text("username"), body->text("password")};
    if (body->faults().any()) return bad_request(body->faults());
    return read;
  }
  Request form;
  auto fields = parse_query(request.body);
  if (fields) form.query = std::move(*fields);
  auto user = form.parameter("username"), password = form.parameter("password");
  if (!user || !password) return bad_request("username and password are required");
  return Credentials{std::string(*user), std::string(*password)};
}

// Behind a load balancer the next request may go to another node, so the answer waits for the
// others.
void respond_when_shared(Call& call, Answer answer, const Respond& respond) {
  const std::string news = call.gate.sessions().take_news(Gate::Clock::now());
  if (news.empty()) return respond(std::move(answer));
  call.services.share_logins(news, [answer = std::move(answer), respond] { respond(answer); });
}

Answer open_session(Call& call, const Caller& caller, const Credentials& given) {
  Answer answer = json_answer(json::object{
      {"user", caller_to_json(caller)},
      {"token", {{"type", "basic"}, {"value", base64(given.user + ":" + *given.password)}}}});
  const bool secure = call.request.header("x-forwarded-proto") == "https";
  answer.headers.emplace_back("set-cookie",
                              call.gate.open_session(caller, given, secure, Gate::Clock::now()));
  return answer;
}

Reply log_in(Call& call) {
  auto given = credentials_of(call.request);
  if (!given) return given.error();
  return Later([&call, given = std::move(*given)](const Respond& respond) {
    call.gate.check(
        given, call.request, Gate::Clock::now(), [&call, given, respond](Gate::Checked checked) {
          if (auto* answer = std::get_if<Answer>(&checked)) return respond(std::move(*answer));
          respond_when_shared(call, open_session(call, std::get<Caller>(checked), given), respond);
        });
  });
}

Reply log_out(Call& call) {
  Answer answer = no_content();
  answer.headers.emplace_back("set-cookie", call.gate.close_session(call.request));
  return Later(
      [&call, answer](const Respond& respond) { respond_when_shared(call, answer, respond); });
}

}  // namespace

void add_login(RouteTable& table) {
  table.add("/api/login", {post(Need::kNothing, log_in), del(Need::kNothing, log_out)});
}

}  // namespace coney::management
