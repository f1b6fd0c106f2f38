#include "broker/access/rules/access_rules.h"

namespace coney {

Question queue_question(std::string_view vhost, Access access, std::string_view name) {
  return {Question::Kind::kQueue, vhost, access, name};
}

Question exchange_question(std::string_view vhost, Access access, std::string_view name) {
  return {Question::Kind::kExchange, vhost, access, permission_name_of_exchange(name)};
}

Question topic_question(const Requester& requester, std::string_view vhost, Access access,
                        std::string_view exchange, std::string_view routing_key) {
  return {Question::Kind::kTopic, vhost, access, exchange, routing_key, requester.client_id()};
}

ProtocolError access_refusal(const Requester& requester, const Question& question) {
  return permission_error(to_string(question) + " refused for user '" + requester.user() + "'" +
                          requester.refusal_detail(question));
}

MaybeError check_access(Requester& requester, const Question& question) {
  // A reader would bypass topic permissions, and could take messages that the nodes rely on.
  if (question.kind == Question::Kind::kQueue && question.access != Access::kConfigure &&
      purpose_of(question.name, true) == QueuePurpose::kState)
    return access_refusal(requester, question);
  if (requester.decide(question) == true) return std::nullopt;
  return access_refusal(requester, question);
}

MaybeError check_any_access(Requester& requester, Question question) {
  for (const Access access : {Access::kRead, Access::kWrite, Access::kConfigure}) {
    question.access = access;
    const std::optional<bool> is_allowed = requester.decide(question);
    if (is_allowed == true) return std::nullopt;
    if (!is_allowed) break;
  }
  return access_refusal(requester, question);
}

MaybeError check_not_default_exchange(std::string_view name) {
  if (!name.empty()) return std::nullopt;
  return channel_error(ReplyCode::kAccessRefused,
                       "operation not permitted on the default exchange");
}

}  // namespace coney
