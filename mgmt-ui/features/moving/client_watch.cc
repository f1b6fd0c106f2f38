#include "mgmt-ui/features/moving/client_watch.h"

#include "broker/services/duty.h"
#include "mgmt-ui/features/moving/comparison.h"
#include "mgmt-ui/views/cluster/node_call.h"

namespace coney::management::moving_in {

bool ClientWatch::has_duty() const {
  const NodeCall nodes(services_, catalog_);
  Duty duty = Duty::by_number();
  for (const NodeNumber node : nodes.others()) {
    if (services_.is_connected(node)) duty.add({node});
  }
  return services_.has_current_definitions() && duty.place_of({nodes.self()}) == 0;
}

void ClientWatch::tick() {
  if (is_busy_) return;
  const bool is_responsible = has_duty();
  if (const auto order = is_responsible ? moving::MoveOrder::in(catalog_) : nullptr) {
    is_busy_ = true;
    return rabbit_.read_connections(*order, [this](const auto& remote) { hear(*remote); });
  }
  quiet_answers_ = 0;
  if (is_responsible) note(false);
}

// RabbitMQ lists a connection only after its statistics interval, and after its restart the clients
// need a moment to return.
void ClientWatch::hear(const Remote& remote) {
  constexpr std::uint64_t kAnswersUntilGone = 10;
  is_busy_ = false;
  quiet_answers_ = remote.error.empty() && !has_clients(remote) ? quiet_answers_ + 1 : 0;
  if (quiet_answers_ == 0 || quiet_answers_ >= kAnswersUntilGone) note(quiet_answers_ == 0);
}

// The next tick repeats a change that has failed.
void ClientWatch::note(bool has_clients) {
  const std::string name(moving::kClientsParameter);
  if (catalog_.global_parameters().contains(name) == has_clients) return;
  is_busy_ = true;
  services_.submit_for(broker_actor(),
                       has_clients ? TopologyCommand(PutGlobalParameter{{name, "true"}})
                                   : DeleteGlobalParameter{name},
                       [this](const TopologyAnswer&) { is_busy_ = false; });
}

}  // namespace coney::management::moving_in
