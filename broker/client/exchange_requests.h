#pragma once
// A client's requests to declare and delete exchanges and bindings. They behave like those of
// queue_requests.h. The topology checks the ends of a binding, because a command that is in flight
// may declare them. Used on the connection's shard.

#include <functional>
#include <string>

#include "broker/client/client_scope.h"

namespace coney {

using ThenDone = std::function<void()>;

void declare_exchange(ClientScope& client, ExchangeRecord record, const ThenDone& then);
void declare_exchange_passively(ClientScope& client, const std::string& name, const ThenDone& then);
void delete_exchange(ClientScope& client, std::string name, bool if_unused, const ThenDone& then);

// What the client publishes after `then` comes behind the history that the exchange replays.
void add_binding(ClientScope& client, const BindingRecord& binding, const ThenDone& then);
void remove_binding(ClientScope& client, const BindingRecord& binding, const ThenDone& then);

}  // namespace coney
