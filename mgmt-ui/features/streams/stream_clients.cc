// The publishers and consumers of the stream protocol. Their connections are in connections.cc.

#include "mgmt-ui/features/streams/route_list.h"
#include "mgmt-ui/rabbitmq/resources/queue_use.h"
#include "mgmt-ui/rabbitmq/resources/stream_rows.h"

namespace coney::management {
namespace {

using ListOfStreamUsers = Answer (*)(const Call&, const StreamSelection&);

template <ListOfStreamUsers kList>
Reply of_all_streams(Call& call) {
  return kList(call, {});
}

template <ListOfStreamUsers kList>
Reply of_streams_in_vhost(Call& call) {
  return call.vhost() ? kList(call, {.vhost = call.name("vhost")}) : no_such_object();
}

Reply list_publishers_of_stream(Call& call) {
  if (!queue_of_path(call)) return no_such_object();
  return list_stream_publishers(call, {call.name("vhost"), call.name("name")});
}

}  // namespace

void add_stream_clients(RouteTable& table) {
  const auto view = [](Handler handler) {
    return monitored(current(get(Need::kManagement, handler)));
  };
  table.add("/api/stream/consumers", {view(of_all_streams<list_stream_consumers>)});
  table.add("/api/stream/consumers/{vhost}", {view(of_streams_in_vhost<list_stream_consumers>)});
  table.add("/api/stream/publishers", {view(of_all_streams<list_stream_publishers>)});
  table.add("/api/stream/publishers/{vhost}", {view(of_streams_in_vhost<list_stream_publishers>)});
  table.add("/api/stream/publishers/{vhost}/{name}", {view(list_publishers_of_stream)});
}

}  // namespace coney::management
