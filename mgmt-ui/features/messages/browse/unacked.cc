#include <boost/json.hpp>
#include <map>
#include <set>

#include "broker/queue/core/queue_core.h"
#include "broker/topology/definitions/argument_json.h"
#include "mgmt-ui/base/body/field_list.h"
#include "mgmt-ui/base/body/query_values.h"
#include "mgmt-ui/features/messages/browse/message_cursor.h"
#include "mgmt-ui/features/messages/browse/route_list.h"
#include "mgmt-ui/http/routing/forwarding.h"
#include "mgmt-ui/rabbitmq/resources/client_rows.h"
#include "mgmt-ui/rabbitmq/resources/declaring.h"
#include "mgmt-ui/rabbitmq/resources/queue_use.h"
#include "mgmt-ui/views/health/client_views.h"
#include "mgmt-ui/views/stats/client_name.h"
#include "mgmt-ui/views/stats/statistics.h"

// GET /api/coney/queues/{vhost}/{name}/unacked and /api/coney/channels/{name}/unacked: what was
// delivered, to whom, how long ago, and is not settled. Channel by channel, in the order of their
// connections, and in each the oldest first.

namespace coney::management {

namespace json = boost::json;

namespace {

constexpr std::uint64_t kUsualDeliveries = 100, kMostDeliveries = 1000;
constexpr std::size_t kMostChannels = 5000;  // that one request asks

class Collecting : public std::enable_shared_from_this<Collecting> {
 public:
  Collecting(Call& call, UnackedCall wanted, std::vector<ChannelId> channels, Respond respond)
      : call_(call),
        wanted_(wanted),
        channels_(std::move(channels)),
        respond_(std::move(respond)) {}

  // What other nodes have found of their channels.
  void add(const NodeAnswers& others) {
    for (const auto& [node, answer] : others) more_ = more_ || answer.at("more") == true;
    for (json::object& found : rows_in(others, UnackedView::kList)) {
      if (rows_.size() == wanted_.most) return void(more_ = true);
      rows_.push_back(std::move(found));
    }
  }

  void next() {
    if (at_ == channels_.size()) return finish(false);
    if (rows_.size() >= wanted_.most || at_ == kMostChannels) return finish(true);
    const ChannelId channel = channels_[at_++];
    UnackedCall call = wanted_;
    call.most -= static_cast<std::uint32_t>(rows_.size());
    call_.services.unacked(
        channel.connection, channel.number, call,
        [self = shared_from_this(), channel](UnackedList list) { self->take(channel, list); });
  }

 private:
  void take(const ChannelId& channel, const UnackedList& list) {
    const ConnectionStats* connection = tables().find(channel.connection);
    if (connection && !list.deliveries.empty()) {
      std::map<ConsumerNumber, ConsumerStats> consumers;
      for (ConsumerStats& one : tables().consumers_of(channel)) {
        consumers.emplace(one.key.number, std::move(one));
      }
      for (const UnackedDelivery& each : list.deliveries) {
        const auto found = consumers.find(each.consumer);
        const ConsumerFacts* facts = found == consumers.end() ? nullptr : found->second.facts.get();
        rows_.push_back(row(*connection, channel, each, facts));
      }
    }
    if (list.more && !wanted_.queue) return finish(true);
    more_ = more_ || list.more;
    next();
  }

  json::object row(const ConnectionStats& connection, const ChannelId& channel,
                   const UnackedDelivery& each, const ConsumerFacts* consumer) const {
    const MessagePlace place{level_of(each.position), place_of(each.position)};
    const QueueStats* queue = tables().find(each.queue);
    json::object row;
    row["queue"] = queue && queue->record ? json::value(json_text(queue->record->name))
                   : consumer             ? json::value(json_text(consumer->queue_name))
                                          : json::value();
    row["vhost"] = connection.facts->vhost;
    row["cursor"] = cursor_text(place);
    row["lane"] = place.level;
    row["delivery_tag"] = each.tag;
    row["channel"] = channel_name(connection, channel.number);
    row["connection"] = connection.facts->name;
    row["in_transaction"] = each.in_transaction;
    const std::string_view queue_name = queue && queue->record ? queue->record->name
                                        : consumer             ? consumer->queue_name
                                                               : std::string_view();
    const auto timeout = acknowledgement_timeout(call_, connection.facts->vhost, queue_name,
                                                 consumer ? consumer->timeout : std::nullopt);
    UnackedView view{.position = place.position,
                     .client = client_name_view(*connection.facts),
                     .user = connection.facts->user,
                     .age = static_cast<double>(each.age) / 1000};
    if (consumer) view.consumer_tag = json_text(consumer->tag);
    if (timeout != 0) view.timeout = timeout;
    put_fields(view, row);
    return row;
  }

  void finish(bool more) {
    respond_(
        json_answer(json::object{{UnackedView::kList, std::move(rows_)}, {"more", more || more_}}));
  }
  const StatsTables& tables() const { return call_.services.statistics().tables(); }

  Call& call_;
  const UnackedCall wanted_;
  const std::vector<ChannelId> channels_;
  const Respond respond_;
  std::size_t at_ = 0;
  json::array rows_;
  bool more_ = false;
};

Reply collect(Call& call, std::optional<QueueId> queue, std::vector<ChannelId> channels,
              const NodeAnswers& others = {}) {
  Faults faults;
  UnackedCall wanted{.queue = queue};
  wanted.most = static_cast<std::uint32_t>(
      read_number(call.request, "limit", kUsualDeliveries, 1, kMostDeliveries, faults));
  if (faults.any()) return bad_request(faults);
  return Later([&call, wanted, others, channels = std::move(channels)](Respond respond) {
    const auto collecting =
        std::make_shared<Collecting>(call, wanted, channels, std::move(respond));
    collecting->add(others);
    collecting->next();
  });
}

// Those that consume from it, and those that have something of the vhost, which may come of
// basic.get.
Reply unacked_of_queue(Call& call) {
  const CatalogQueue* queue = queue_of_path(call);
  if (!queue) return no_such_object();
  if (!call.may_use_queue(queue->record->vhost, Access::kRead, queue->record->name)) {
    return access_refused();
  }
  const StatsTables& tables = call.services.statistics().tables();
  std::set<ChannelId> channels;
  for (const ConsumerStats& one : tables.consumers_of(queue->id)) {
    channels.insert({one.key.connection, one.key.channel});
  }
  tables.for_each_channel([&](const ChannelStats& channel) {
    if (channel.gauges.messages_unacknowledged == 0 || !channel.connection) return;
    if (channel.connection->facts->vhost == queue->record->vhost) channels.insert(channel.id);
  });
  std::erase_if(channels, [](const ChannelId& channel) { return !is_here(channel.connection); });
  return collect(call, queue->id, {channels.begin(), channels.end()}, call.others);
}

const ChannelStats* channel_of_path(const Call& call) {
  return call.services.statistics().tables().find_channel(call.name("name"));
}

bool sees_channel(const Call& call, const ChannelStats& channel) {
  return sees(call, *channel.connection) && call.sees(channel.connection->facts->vhost);
}

std::optional<NodeNumber> node_of_channel(const Call& call) {
  const ChannelStats* channel = channel_of_path(call);
  return channel && sees_channel(call, *channel) ? other_node(channel->id.connection)
                                                 : std::nullopt;
}

Reply unacked_of_channel(Call& call) {
  const ChannelStats* channel = channel_of_path(call);
  if (!channel) return no_such_object();
  if (!sees_channel(call, *channel)) return not_authorised("User not authorised to access object");
  return collect(call, std::nullopt, {channel->id});
}

}  // namespace

void add_unacked(RouteTable& table) {
  table.add("/api/coney/queues/{vhost}/{name}/unacked",
            {at_all_nodes(checked_first(get(Need::kManagement, unacked_of_queue)))});
  table.add("/api/coney/channels/{name}/unacked",
            {at_node(node_of_channel, get(Need::kManagement, unacked_of_channel))});
}

}  // namespace coney::management
