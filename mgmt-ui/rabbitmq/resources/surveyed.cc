#include "mgmt-ui/rabbitmq/resources/surveyed.h"

#include <fmt/format.h>

#include <algorithm>
#include <tuple>

#include "broker/topology/definitions/argument_json.h"

namespace coney::management {

namespace json = boost::json;

Reply after_survey(Call& call, std::chrono::milliseconds patience,
                   const ClusterCopies::Test& is_settled, const SurveyedReply& reply) {
  return Later([=, &call](const Respond& respond) {
    ClusterCopies::survey(call.services, call.catalog(), patience, is_settled,
                          [reply, respond](const ClusterCopies& copies) {
                            respond_with([&] { return reply(copies); }, respond);
                          });
  });
}

Reply after_survey(Call& call, const SurveyedReply& reply) {
  return after_survey(call, {}, [](const ClusterCopies&) { return true; }, reply);
}

Answer losses_answer(QueueLosses losses) {
  std::ranges::sort(losses, {},
                    [](const QueueLoss& loss) { return std::tie(loss.vhost, loss.name); });
  json::array queues;
  for (const QueueLoss& loss : losses) {
    queues.push_back(json::object{
        {"vhost", json_text(loss.vhost)},
        {"name", json_text(loss.name)},
        {"loses", loss.kind == QueueLoss::Kind::kLastCopy ? "last_copy" : "majority"}});
  }
  return json_answer(json::object{{"queues", std::move(queues)}});
}

Answer refusal_of_losses(const QueueLosses& losses) {
  std::string text = "Nothing was changed, because queues need the node:";
  for (const QueueLoss& loss : losses) {
    text += fmt::format("\n  queue '{}' in vhost '{}' would lose its {}", loss.name, loss.vhost,
                        loss.kind == QueueLoss::Kind::kLastCopy ? "last copy" : "majority");
  }
  return error_answer(409, "not_safe", json::string(json_text(text)));
}

}  // namespace coney::management
