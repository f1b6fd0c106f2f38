#pragma once
// The declarations of a static shovel, which run whenever one of its ends connects. Used on the
// bridges' thread.

#include "amqp/table.h"
#include "broker/bridge/client_session.h"

namespace coney {

// Sends the methods in order. `declarations` is as Config::static_shovels describes it, or null.
void run_declarations(const amqp::Value* declarations, ClientSession& session);

}  // namespace coney
