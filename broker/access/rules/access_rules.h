#pragma once
// The permissions of a user for queues, exchanges and topics. See requester.h for the results.

#include <string_view>

#include "broker/access/rules/requester.h"

namespace coney {

Question queue_question(std::string_view vhost, Access access, std::string_view name);
Question exchange_question(std::string_view vhost, Access access, std::string_view name);
// The question about a routing key of a topic exchange.
Question topic_question(const Requester& requester, std::string_view vhost, Access access,
                        std::string_view exchange, std::string_view routing_key);

ProtocolError access_refusal(const Requester& requester, const Question& question);
MaybeError check_access(Requester& requester, const Question& question);
// Any of the three permissions suffices for a passive declare. The question's access is ignored.
MaybeError check_any_access(Requester& requester, Question question);
MaybeError check_not_default_exchange(std::string_view name);

}  // namespace coney
