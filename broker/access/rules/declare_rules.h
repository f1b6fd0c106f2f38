#pragma once
// The checks that come before a queue, an exchange or a binding is declared or deleted. The
// topology checks what depends on the definitions at the time of the command, such as equivalence
// and the existence of a binding's ends. See requester.h for the results.

#include <optional>
#include <string_view>

#include "broker/access/rules/requester.h"
#include "broker/queue/interfaces/queue_call.h"
#include "persistence/definitions/records.h"

namespace coney {

// ---- queues ----
// REQUIRES: the record's vhost exists.

// Whether the broker may choose the name of such a queue.
MaybeError check_server_named_queue(const Requester& requester, const QueueRecord& record);
// Sets the type and the arguments by which the record is compared with an existing queue.
void complete_redeclared_queue(const Requester& requester, QueueRecord& record);
MaybeError check_dead_letter_rights(Requester& requester, const QueueRecord& record);
// Checks a queue that does not exist yet, and sets the type and the arguments to declare it with.
// REQUIRES: the requester may configure the queue.
MaybeError check_new_queue(Requester& requester, QueueRecord& record, bool is_server_named);
// The error for a queue's answer to a DeleteCall whose condition does not hold.
MaybeError check_deletion_answer(const QueueAnswer& answer, std::string_view vhost,
                                 std::string_view name);

// ---- exchanges ----

// `exists`: the vhost has an exchange of this name, whose arguments need no second check.
MaybeError check_exchange_declaration(Requester& requester, const ExchangeRecord& record,
                                      bool exists);
MaybeError check_exchange_deletion(Requester& requester, std::string_view vhost,
                                   std::string_view name);

// ---- bindings ----

MaybeError check_unbind(Requester& requester, const BindingRecord& binding);
MaybeError check_bind(Requester& requester, const BindingRecord& binding);
// The topology checks the catalog's topic permissions itself, but must not wait for a backend. So
// this sets the topic_permit of Bind and Unbind, if a backend has the requester's rights.
MaybeError check_topic_permit(Requester& requester, const BindingRecord& binding,
                              std::optional<bool>& permit);

}  // namespace coney
