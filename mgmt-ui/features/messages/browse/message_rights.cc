#include "mgmt-ui/features/messages/browse/message_rights.h"

#include "broker/access/login/claimed_user.h"
#include "broker/access/rules/access_rules.h"
#include "broker/model/dead_letter/death.h"
#include "broker/model/message/message_draft.h"

namespace coney::management {
namespace {

constexpr std::string_view kBackendFailure = "login_backend_failure";

void check_source_again(const Call& call, const std::string& source, const Mover::GoOn& then) {
  const Permits::Questions open(call.unanswered.begin(), call.unanswered.end());
  const auto checks = [&call, source, open] {
    call.may_all(open);
    may_move_from(call, source);
  };
  call.decide(checks, [&call, source, then] {
    if (call.caller.user && call.caller.user->permits.has_failure()) return then(kBackendFailure);
    then(may_move_from(call, source) ? "" : Mover::kAccessRefused);
  });
}

}  // namespace

Permits::Questions publish_questions(const Vhost& vhost, std::string_view exchange,
                                     std::span<const std::string_view> keys) {
  const std::string& place = vhost.record->name;
  Permits::Questions questions{exchange_question(place, Access::kWrite, exchange).key()};
  const Exchange* found = vhost.find_exchange(exchange);
  if (!found || found->record->type != "topic") return questions;
  for (const std::string_view key : keys)
    questions.push_back(
        Question{Question::Kind::kTopic, place, Access::kWrite, exchange, key}.key());
  return questions;
}

// An administrator could take the tag impersonator anyway. A message that returns to the queue in
// which it has died makes no new claim.
bool may_keep_user_id(const Call& call, const Message& message, std::string_view queue) {
  if (call.caller.is_administrator()) return true;
  if (!check_claimed_user(call.catalog(), call.caller.principal(), property_list_of(message)))
    return true;
  const auto death = message.has_died() ? last_death(message) : std::nullopt;
  return death && death->queue == queue;
}

bool may_move_from(const Call& call, std::string_view queue) {
  const std::string& vhost = call.name("vhost");
  return call.may_use(vhost) && call.may_use_queue(vhost, Access::kRead, queue) &&
         call.may_use_queue(vhost, Access::kConfigure, queue);
}

// A new login forgets the backend's answers, so with a slow backend a repeated batch would never
// have all of them.
Mover::Guard move_guard(Call& call, const std::string& source) {
  return [&call, source](bool is_repeated, const Mover::GoOn& then) {
    if (!call.vhost()) return then("source_gone");
    if (is_repeated) return check_source_again(call, source, then);
    call.check_login(call, [&call, source, then](LoginState login) {
      if (login == LoginState::kValid) return check_source_again(call, source, then);
      then(login == LoginState::kEnded ? Mover::kAccessRefused : kBackendFailure);
    });
  };
}

}  // namespace coney::management
