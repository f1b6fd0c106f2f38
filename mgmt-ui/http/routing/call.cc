#include "mgmt-ui/http/routing/call.h"

#include <boost/json.hpp>
#include <cassert>

#include "broker/access/login/internal_backend.h"
#include "broker/base/log/log.h"
#include "broker/model/arguments/queue_purpose.h"
#include "mgmt-ui/http/routing/change_log.h"

namespace coney::management {

const std::string& Call::name(std::string_view wanted) const {
  for (const auto& [name, segment] : names) {
    if (name == wanted) return request.path[segment];
  }
  assert(false && "a name that is not in the pattern");
  static const std::string kNone;
  return kNone;
}

bool Call::sees(std::string_view vhost) const {
  return caller.is_administrator() || may_use(vhost);
}

bool Call::may(const Question& question) const {
  // MQTT's state has routes of its own, which check topic permissions. An administrator may still
  // delete such a queue.
  if (question.kind == Question::Kind::kQueue &&
      purpose_of(question.name, true) == QueuePurpose::kState &&
      (question.access != Access::kConfigure || !caller.is_administrator()))
    return false;
  if (caller.is_local) return true;
  if (!caller.user || !caller.user->principal.rights)
    return decide_internally(catalog(), caller.name, question);
  const std::optional<bool> known = caller.user->find(catalog(), question);
  if (!known) unanswered.insert(question.key());
  if (known == true && question.kind != Question::Kind::kVhost) granted.insert(question.key());
  return known == true;
}

void Call::ask_backend(const std::function<void()>& then) const {
  KnownUser& user = *caller.user;
  user.permits.ask(services.logins(), user.principal, {unanswered.begin(), unanswered.end()},
                   services.suspension(), then);
}

void Call::decide(const std::function<void()>& checks, const std::function<void()>& then) const {
  unanswered.clear();
  checks();
  unanswered.empty() ? then() : ask_backend([this, checks, then] { decide(checks, then); });
}

bool Call::may_all(const Permits::Questions& questions) const {
  return std::ranges::count_if(questions, [this](const std::string& key) {
           return !may(Question::from_key(key));
         }) == 0;
}

void respond_with(const std::function<Reply()>& make, const Respond& respond) {
  Reply reply = error_answer(500, "internal_error", "The request could not be carried out.");
  attempt([&] { reply = make(); });
  if (auto* made = std::get_if<Answer>(&reply)) return respond(std::move(*made));
  std::get<Later>(reply)(respond);
}

void submit_logged(Call& call, TopologyCommand command, Services::Then then) {
  call.services.submit_for(
      call.actor(), command, [&call, command, then = std::move(then)](TopologyAnswer answer) {
        const std::string change =
            answer.refused || answer.error ? "" : change_text(command, answer.existed);
        if (!change.empty()) {
          log::info(log::Category::kTopology, "{} has {}", who(call.caller, call.request.peer),
                    change);
        }
        then(std::move(answer));
      });
}

Reply submit(Call& call, TopologyCommand command, MakeAnswer make) {
  return Later([&call, command = std::move(command), make = std::move(make)](Respond respond) {
    submit_logged(call, command, [make, respond = std::move(respond)](TopologyAnswer answer) {
      respond(make(answer));
    });
  });
}

Reply carry_out(Call& call, TopologyCommand command, MakeAnswer make) {
  return submit(call, std::move(command), [make = std::move(make)](const TopologyAnswer& answer) {
    if (answer.refused || answer.error) return refusal_answer(answer);
    return make ? make(answer) : put_answer(answer.existed);
  });
}

Answer refusal_answer(const TopologyAnswer& answer) {
  if (answer.error) return error_answer(*answer.error);
  const Refusal& refusal = *answer.refused;
  switch (refusal.kind) {
    case Refusal::Kind::kNoVhost:
      return not_found("vhost_not_found");
    case Refusal::Kind::kNotFound:
      return no_such_object();
    case Refusal::Kind::kProtected:
      return error_answer(412, "precondition_failed", boost::json::string(refusal.text));
    case Refusal::Kind::kNoUser:
      return bad_request(boost::json::array{"no_such_user", refusal.subject});
    case Refusal::Kind::kNoExchange:
      return bad_request(boost::json::array{"no_such_exchange", refusal.subject});
    default:
      return bad_request(boost::json::string(refusal.text));
  }
}

// Over AMQP it would have been a channel.close.
Answer error_answer(const ProtocolError& error) {
  const boost::json::string text(error.text);
  switch (error.code) {
    case ReplyCode::kNotFound:
      return error_answer(404, "not_found", text);
    case ReplyCode::kAccessRefused:
      return not_authorised("Access refused.");
    case ReplyCode::kInternalError:
      return error_answer(500, "internal_error", text);
    default:
      return bad_request(text);
  }
}

}  // namespace coney::management
