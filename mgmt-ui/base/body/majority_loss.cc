#include "mgmt-ui/base/body/majority_loss.h"

#include "broker/topology/definitions/argument_json.h"

namespace coney::management {

boost::json::object majority_loss_json(const MajorityLoss& loss) {
  boost::json::array queues;
  for (const MajorityLoss::Queue& queue : loss.queues) {
    queues.push_back(boost::json::object{{"vhost", json_text(queue.vhost)},
                                         {"name", json_text(queue.name)},
                                         {"lost", !queue.is_here},
                                         {"messages", queue.messages},
                                         {"had_others", queue.had_others}});
  }
  return {{"nodes", boost::json::array(loss.nodes.begin(), loss.nodes.end())},
          {"queues", std::move(queues)}};
}

}  // namespace coney::management
