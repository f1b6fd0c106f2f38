#pragma once
// The rights that a caller needs to publish messages or to move them, which are those of the same
// publish over AMQP. Used by the management's thread.

#include <span>

#include "mgmt-ui/features/messages/browse/mover.h"
#include "mgmt-ui/http/routing/call.h"

namespace coney::management {

// The question about the exchange, which need not exist, and then those about its topics.
Permits::Questions publish_questions(const Vhost& vhost, std::string_view exchange,
                                     std::span<const std::string_view> keys = {});

// May the caller pass a stored message on with its user_id? `queue` is its destination, or empty
// for an exchange.
bool may_keep_user_id(const Call& call, const Message& message, std::string_view queue);

// May the caller move messages out of this queue of the path's vhost?
bool may_move_from(const Call& call, std::string_view queue);

// Checks the login and may_move_from(), and has the call's open questions answered. It stops a move
// with kAccessRefused or "login_backend_failure". The call outlives the guard.
Mover::Guard move_guard(Call& call, const std::string& source);

}  // namespace coney::management
