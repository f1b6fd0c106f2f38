#pragma once
// Asks RabbitMQ's HTTP API, on threads of its own. Used by the management's thread.

#include <boost/json/value.hpp>

#include "broker/access/login/workers.h"
#include "broker/bridge/move/move_order.h"
#include "mgmt-ui/base/work/mailbox.h"
#include "mgmt-ui/views/services/component.h"

namespace coney::management::moving_in {

// RabbitMQ's answers. They may have any form.
struct Remote {
  std::string error{};  // It has no secret.
  boost::json::value nodes{}, queues{}, exchanges{}, connections{};
  // Only for a plan.
  std::string definitions{};
  boost::json::value overview{}, cluster_id{};
  // Only for a comparison.
  boost::json::value stream_publishers{};
};

class RabbitApi final : public Component {
 public:
  using Then = std::function<void(std::shared_ptr<const Remote>)>;

  explicit RabbitApi(Mailbox& mailbox) : mailbox_(mailbox) {}

  void read_for_plan(const moving::MoveOrder& order, const Then& then);
  void read_for_comparison(const moving::MoveOrder& order, const Then& then);
  void read_connections(const moving::MoveOrder& order, const Then& then);
  void grant(const moving::MoveOrder& order, const std::vector<PermissionRecord>& permissions,
             const Then& then);

 private:
  class Session;
  void run(const moving::MoveOrder& order, const std::function<void(Session&, Remote&)>& work,
           const Then& then);

  Mailbox& mailbox_;
  Workers workers_{"coney-move", {.threads = 2, .waiting = 16}};
};

}  // namespace coney::management::moving_in
