// GET /api/coney/queues/{vhost}/{name}/dead-letters: the ready messages of a queue, grouped by
// where, why and when they died. A request reads a bounded number; `next` is where the following
// one goes on.
#include <boost/json.hpp>

#include "broker/topology/definitions/argument_json.h"
#include "mgmt-ui/base/body/query_values.h"
#include "mgmt-ui/features/messages/browse/browse_query.h"
#include "mgmt-ui/features/messages/browse/message_cursor.h"
#include "mgmt-ui/features/messages/browse/message_json.h"
#include "mgmt-ui/features/messages/replay/replay.h"
#include "mgmt-ui/features/messages/replay/route_list.h"
#include "mgmt-ui/features/messages/replay/selection.h"
#include "mgmt-ui/rabbitmq/resources/declaring.h"
#include "mgmt-ui/rabbitmq/resources/queue_use.h"

namespace coney::management {

namespace json = boost::json;

namespace {

class DeadLetterGroups {
 public:
  DeadLetterGroups(const Call& call, std::int64_t period) : call_(call), period_(period) {}

  // Returns false when the answer is full.
  bool add(const BrowsedMessage& browsed) {
    constexpr std::size_t kSamples = 3, kSampleBytes = 512, kAllSampleBytes = std::size_t{4} << 20;
    const Message& message = *browsed.message;
    const WayBack way = way_to_last_death(message);
    const LastDeath& death = way.death;
    Group& group = groups_[{death.queue, death.reason, died_at(death) / period_ * period_}];
    ++group.messages;
    group.claims.add(call_, message, way);
    if (group.samples.size() < kSamples) {
      group.samples.push_back(message_to_json(message, false, kSampleBytes));
      sample_bytes_ += message.header().size() + kSampleBytes;
    }
    return groups_.size() < kMostDeadLetterGroups && sample_bytes_ < kAllSampleBytes;
  }

  void find_obstacles() {
    for (auto& [key, group] : groups_) {
      group.obstacle = obstacle_of(call_.vhost(), call_.name("name"), std::get<0>(key));
      if (group.obstacle.empty() && group.claims.refused(call_) == group.messages)
        group.obstacle = Mover::kAccessRefused;
    }
  }

  Answer answer(const BrowseOutcome& outcome) const {
    json::array rows;
    for (const auto& [key, group] : groups_) {
      const auto& [origin, reason, from] = key;
      rows.push_back(json::object{{"origin", json_text(origin)},
                                  {"reason", json_text(reason)},
                                  {"from", from},
                                  {"to", from + period_},
                                  {"messages", group.messages},
                                  {"obstacle", group.obstacle},
                                  {"samples", group.samples}});
    }
    return json_answer(json::object{
        {"groups", std::move(rows)},
        {"scanned", outcome.scanned},
        {"next", outcome.next ? json::value(cursor_text(*outcome.next)) : json::value()}});
  }

 private:
  struct Group {
    std::uint64_t messages = 0;
    json::array samples;
    ReplayClaims claims;
    std::string_view obstacle;
  };

  const Call& call_;
  const std::int64_t period_;  // Milliseconds.
  std::map<std::tuple<std::string, std::string, std::int64_t>, Group> groups_;
  std::size_t sample_bytes_ = 0;
};

Reply group_dead_letters(Call& call) {
  const CatalogQueue* queue = queue_of_path(call);
  if (!queue) return no_such_object();
  if (!call.may_use_queue(call.name("vhost"), Access::kRead, call.name("name")))
    return access_refused();
  if (queue->owner.valid()) return locked(*queue);
  if (!queue->id.valid()) return queue_unavailable();
  Faults faults;
  BrowseOrder order = read_order(call.request, faults);
  order.call = {.backward = true, .from = order.call.from, .unacked = false};
  const auto groups = std::make_shared<DeadLetterGroups>(
      call, 1000 * read_number(call.request, "period", 3600, 1, UINT32_MAX, faults));
  if (faults.any()) return bad_request(faults);
  return Later([&call, id = queue->id, order, groups](const Respond& respond) {
    static const MessageFilter kEverything{};
    const auto done = [&call, groups, respond](const BrowseOutcome& outcome) {
      if (outcome.gone || outcome.is_unanswered)
        return respond(outcome.gone ? no_such_object() : queue_unavailable());
      call.decide([groups] { groups->find_obstacles(); },
                  [groups, outcome, respond] { respond(groups->answer(outcome)); });
    };
    std::make_shared<Browser>(call.services, id, order, kEverything,
                              std::bind_front(&DeadLetterGroups::add, groups), done)
        ->start();
  });
}

}  // namespace

void add_dead_letters(RouteTable& table) {
  table.add("/api/coney/queues/{vhost}/{name}/dead-letters",
            {get(Need::kManagement, group_dead_letters)});
}

}  // namespace coney::management
