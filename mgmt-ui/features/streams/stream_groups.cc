// Lists the groups of a stream, and ends a hand-over that a member does not answer.

#include "mgmt-ui/features/streams/stream_groups.h"

#include "broker/topology/definitions/argument_json.h"
#include "mgmt-ui/features/streams/route_list.h"
#include "mgmt-ui/features/streams/stream_use.h"
#include "mgmt-ui/http/routing/forwarding.h"
#include "mgmt-ui/http/routing/tables_of.h"
#include "mgmt-ui/rabbitmq/resources/client_rows.h"
#include "mgmt-ui/rabbitmq/resources/stream_rows.h"

namespace coney::management {

namespace json = boost::json;

namespace {

// A leader may call this node by its number, which the statistics never do.
ConnectionId connection_of_member(const Call& call, const GroupMember& member) {
  ConnectionId id = member.client.connection;
  if (node_name_of(call, id) == call.config().node_name)
    id.shard = local_shard(static_cast<std::size_t>(id.shard) % kMaxShards);
  return id;
}

json::object group_member_row(const Call& call, const GroupMember& member) {
  const ConnectionId id = connection_of_member(call, member);
  const char* const idle_state = member.is_silent ? "silent" : "waiting";
  json::object row{{"state", member.is_active ? "active" : idle_state},
                   {"node", node_name_of(call, id)}};
  const ConnectionStats* connection = tables(call).find(id);
  if (!connection || !sees(call, *connection)) return row;
  if (const SubscriptionStats* subscription =
          tables(call).find_subscription({id, member.client.channel, member.client.number})) {
    row["subscription_id"] = subscription->id;
  }
  row["connection_details"] = stream_connection_details(call, id, *connection->facts);
  return row;
}

Reply list_stream_groups(Call& call) {
  if (auto refusal = check_stream_use(call, {Access::kRead})) return std::move(*refusal);
  return ask_stream(call, {InspectStream{}}, [&call](const StreamAnswer& found) {
    return json_answer(stream_group_rows(call, found.members));
  });
}

Reply activate_stream_group(Call& call) {
  if (auto refusal = check_stream_use(call, {Access::kConfigure})) return std::move(*refusal);
  return ask_stream(call, {ActivateGroup{call.name("reference")}}, [](const StreamAnswer& group) {
    return group.value.value_or(0) == 0 ? not_found("The group does not exist") : no_content();
  });
}

}  // namespace

json::array stream_group_rows(const Call& call, std::span<const GroupMember> members) {
  json::array groups;
  const GroupMember* first = nullptr;
  for (const GroupMember& member : members) {
    if (!first || first->group != member.group) {
      first = &member;
      const std::int64_t partition = member.partition ? std::int64_t{*member.partition} : -1;
      groups.push_back(json::object{{"name", json_text(member.group)},
                                    {"partition_index", partition},
                                    {"members", json::array()}});
    }
    groups.back().at("members").as_array().push_back(group_member_row(call, member));
  }
  return groups;
}

void add_stream_groups(RouteTable& table) {
  table.add("/api/coney/streams/{vhost}/{name}/groups",
            {current(get(Need::kManagement, list_stream_groups))});
  table.add("/api/coney/streams/{vhost}/{name}/groups/{reference}/activate",
            {post(Need::kManagement, activate_stream_group)});
}

}  // namespace coney::management
