#include "broker/protocols/stream/rights_watch.h"

#include "broker/access/rules/access_rules.h"
#include "broker/shard/server_context.h"

namespace coney::stream_protocol {
namespace {

std::vector<Question> questions_about(const StreamUse& use, std::string_view vhost) {
  std::vector<Question> questions;
  if (use.ends_at) return questions;
  if (use.publishers != 0) questions.push_back(queue_question(vhost, Access::kWrite, use.name));
  if (use.subscriptions != 0) questions.push_back(queue_question(vhost, Access::kRead, use.name));
  return questions;
}

}  // namespace

// The messages that were published with the permission still get their confirms.
void RightsWatch::end_those(const std::function<bool(const Question&)>& is_refused) {
  for (auto& [name, use] : uses_.all()) {
    for (const Question& question : questions_about(use, client_.vhost_name())) {
      if (!is_refused(question)) continue;
      log_.warn("its use of a stream is ended", reply_text(access_refusal(client_, question)));
      uses_.end_after_confirms(use, client_.shard().now());
      break;
    }
  }
}

void RightsWatch::check_at_once() {
  end_those([this](const Question& question) {
    return client_.principal().decide_at_once(client_.catalog(), question) == false;
  });
}

void RightsWatch::check_renewed() {
  end_those([this](const Question& question) { return client_.decide(question) == false; });
}

void RightsWatch::tick() {
  if (client_.shard().now() < asks_at_ || !client_.requests().empty()) return;
  asks_at_ = client_.shard().now() + kBetweenQuestions;
  Permits::Questions open;
  for (const auto& [name, use] : uses_.all()) {
    for (const Question& question : questions_about(use, client_.vhost_name())) {
      if (!client_.principal().decide_at_once(client_.catalog(), question).has_value())
        open.push_back(question.key());
    }
  }
  if (open.empty()) return;
  verdicts_.ask(*client_.shard().server().logins, client_.principal(), std::move(open),
                client_.requests().suspension(), [this] { take_verdicts(); });
}

// A client that is told makes its publishers again, so the channel must not remember their grants.
void RightsWatch::take_verdicts() {
  client_.rights().forget_grants();
  end_those([this](const Question& question) {
    const Verdict* verdict = verdicts_.find(question);
    return verdict && verdict->outcome == Verdict::Outcome::kDenied;
  });
  verdicts_.clear();
}

}  // namespace coney::stream_protocol
