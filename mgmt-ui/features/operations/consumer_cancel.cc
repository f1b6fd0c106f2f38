#include "broker/shard/mail.h"
#include "mgmt-ui/features/operations/route_list.h"
#include "mgmt-ui/http/routing/forwarding.h"
#include "mgmt-ui/rabbitmq/resources/queue_use.h"
#include "mgmt-ui/rabbitmq/resources/rows.h"
#include "mgmt-ui/views/stats/statistics.h"

// DELETE /api/consumers/{vhost}/{name}/{tag}: cancels a consumer of a queue. Its client gets
// basic.cancel when it understands that; what it has not settled stays with its channel.
// POST /api/coney/streams/{vhost}/{name}/restart cancels all subscriptions of the stream protocol
// to a stream. Their clients subscribe again, as they do when RabbitMQ has restarted the stream.

namespace coney::management {
namespace {

// Each node cancels those of its own clients.
std::vector<ConsumerKey> consumers_of(const Call& call, const CatalogQueue& queue) {
  std::vector<ConsumerKey> keys;
  for (const ConsumerStats& one : call.services.statistics().tables().consumers_of(queue.id)) {
    if (is_here(one.key.connection) && one.facts->tag == call.name("tag")) keys.push_back(one.key);
  }
  return keys;
}

void cancel(Call& call, QueueId queue, std::vector<ConsumerKey> keys, Respond respond) {
  if (keys.empty()) return respond(no_content());
  const ConsumerKey key = keys.back();
  keys.pop_back();
  call.services.ask(
      queue, CancelCall{key},
      [&call, queue, key, keys = std::move(keys), respond = std::move(respond)](auto answer) {
        call.services.post(key.connection.shard, ConsumerCancelledMail{key});
        if (answer.delete_now) {  // it was the last one of an auto-delete queue
          const std::string &vhost = call.name("vhost"), &name = call.name("name");
          call.services.submit(
              DeleteQueue{vhost, name, call.catalog().stored_id(vhost, name, queue),
                          deletion_reason::kAutoDelete},
              [](TopologyAnswer) {});
        }
        cancel(call, queue, keys, respond);
      });
}

Reply cancel_consumer(Call& call) {
  const CatalogQueue* queue = queue_of_path(call);
  auto keys = queue ? consumers_of(call, *queue) : std::vector<ConsumerKey>();
  if (keys.empty()) return call.others.empty() ? no_such_object() : no_content();
  return Later([&call, id = queue->id, keys = std::move(keys)](Respond respond) {
    cancel(call, id, keys, std::move(respond));
  });
}

Reply restart_stream(Call& call) {
  const CatalogQueue* stream = queue_of_path(call);
  if (!stream || stream->settings->type != QueueType::kStream) return no_such_object();
  if (const std::string_view state = queue_state(call, *stream); state != "running") {
    return error_answer(503, "service_unavailable",
                        state == "minority"
                            ? "The stream has no leader, because a majority of its replicas cannot "
                              "be reached"
                            : "The stream's node is down");
  }
  std::vector<ConsumerKey> keys;
  for (const ConsumerStats& one : call.services.statistics().tables().consumers_of(stream->id)) {
    if (is_here(one.key.connection) && is_stream_client(*one.connection->facts))
      keys.push_back(one.key);
  }
  return Later([&call, id = stream->id, keys = std::move(keys)](const Respond& respond) {
    const auto cancel_all = [=, &call](const QueueAnswer&) { cancel(call, id, keys, respond); };
    if (keys.empty() || !call.services.has_transfers()) return cancel_all({});
    call.services.ask(id, StreamCall{PauseGroups{}}, cancel_all);
  });
}

}  // namespace

void add_consumer_cancel(RouteTable& table) {
  table.add("/api/consumers/{vhost}/{name}/{tag}",
            {at_all_nodes(del(Need::kAdministrator, cancel_consumer))});
  table.add("/api/coney/streams/{vhost}/{name}/restart",
            {at_all_nodes(current(post(Need::kAdministrator, restart_stream)))});
}

}  // namespace coney::management
