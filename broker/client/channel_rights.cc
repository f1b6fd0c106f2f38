#include "broker/client/channel_rights.h"

#include <fmt/format.h>

#include "broker/shard/server_context.h"

namespace coney {

ChannelRights::Asked& ChannelRights::asked() {
  if (!asked_) asked_ = std::make_unique<Asked>();
  return *asked_;
}

std::optional<bool> ChannelRights::find(const Question& question) const {
  const ConnectionIdentity& identity = connection_.identity();
  const auto at_once = identity.principal.decide_at_once(connection_.shard().catalog(), question);
  if (at_once) return *at_once || identity.is_broker();
  const Verdict* verdict = asked_ ? asked_->permits.find(question) : nullptr;
  return verdict ? std::optional(verdict->is_allowed()) : std::nullopt;
}

std::optional<bool> ChannelRights::decide(const Question& question) {
  const std::optional<bool> known = find(question);
  if (!known) asked().questions.insert(question.key());
  return known;
}

std::string ChannelRights::refusal_detail(const Question& question) const {
  const Verdict* verdict = asked_ ? asked_->permits.find(question) : nullptr;
  return verdict ? coney::refusal_detail(connection_.identity().principal, *verdict) : "";
}

void ChannelRights::ask(std::function<void()> again) {
  Permits::Questions questions(asked_->questions.begin(), asked_->questions.end());
  asked_->questions.clear();
  if (connection_.requests().put_off()) return;
  asked_->is_waiting = true;
  const auto then = [this, again = std::move(again)] {
    asked_->is_waiting = false;
    again();
    if (asked_->is_waiting) return;
    asked_->permits.trim();
    asked_->generated_name.clear();
  };
  asked_->permits.ask(*connection_.shard().server().logins, connection_.identity().principal,
                      std::move(questions), connection_.requests().suspension(), then);
}

void ChannelRights::forget_grants() {
  if (asked_ && !asked_->is_waiting) asked_->permits.clear();
}

std::string ChannelRights::keep_name(std::string generated) {
  if (asked_ && !asked_->generated_name.empty()) return asked_->generated_name;
  const Question declares{Question::Kind::kQueue, connection_.identity().vhost, Access::kConfigure,
                          generated};
  if (!find(declares)) asked().generated_name = generated;
  return generated;
}

}  // namespace coney
