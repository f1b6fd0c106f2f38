// POST /api/coney/move-in/{vhost}: starts a shovel from or to RabbitMQ for many queues at once. A
// queue that has such a shovel keeps it, because two that face each other would pass messages
// round.
#include <boost/json.hpp>

#include "broker/base/pattern/pattern.h"
#include "broker/topology/amqp_uri.h"
#include "broker/topology/definitions/argument_json.h"
#include "mgmt-ui/base/body/json_body.h"
#include "mgmt-ui/features/moving/route_list.h"

namespace coney::management {

namespace json = boost::json;

namespace {

constexpr std::size_t kMostNewShovels = 1000;

// A URI without a vhost means the vhost of the same name.
std::string read_remote_uri(JsonBody& body, const std::string& vhost) {
  std::string uri = body.text("uri");
  const auto parsed = parse_amqp_uri(uri);
  if (!parsed || parsed->host.empty()) {
    body.faults().report("/uri", "the address must look like amqp://user:password@host:5672");
    return {};
  }
  const std::size_t end = std::min(uri.find('?'), uri.size());
  const std::size_t path = std::min(uri.find('/', uri.find("://") + 3), end);
  if (end - path <= 1) uri.replace(path, end - path, "/" + percent_encode(vhost));
  return uri;
}

bool can_move_in(const Vhost& vhost, const CatalogQueue& queue) {
  const QueueRecord& record = *queue.record;
  return !record.exclusive && !record.auto_delete && record.type != "stream" &&
         !queue.is_of_exchange() && json_text(record.name) == record.name &&
         !vhost.parameters->contains({"shovel", std::string(kMoveShovelPrefix) + record.name});
}

// The queues have to exist at both ends, so that a wrong vhost or pattern creates none.
ParameterRecord move_shovel(const QueueRecord& queue, const std::string& remote, bool fetches) {
  const std::string local = "amqp:///" + percent_encode(queue.vhost);
  const json::object value{{"src-uri", fetches ? remote : local},
                           {"src-queue", queue.name},
                           {"src-predeclared", true},
                           {"dest-uri", fetches ? local : remote},
                           {"dest-queue", queue.name},
                           {"dest-predeclared", true}};
  return {queue.vhost, "shovel", std::string(kMoveShovelPrefix) + queue.name,
          json::serialize(value)};
}

Reply move_in(Call& call) {
  auto body = JsonBody::parse(call.request);
  if (!body) return body.error();
  if (!call.vhost()) return not_found("vhost_not_found");
  const std::string remote = read_remote_uri(*body, call.name("vhost"));
  const auto pattern = Pattern::compile(body->text("pattern"));
  if (!pattern)
    body->faults().report("/pattern",
                          json::string("the pattern is invalid: " + pattern.error().message));
  const bool sends_back = body->flag("send_back", false), dry_run = body->flag("dry_run", false);
  if (body->faults().any()) return bad_request(body->faults());
  Definitions shovels;
  json::array names;
  for (const auto& [vhost, queue, destination] : call.directory.queues(*call.vhost())) {
    if (!pattern->matches(queue->record->name) || !can_move_in(*vhost, *queue)) continue;
    if (names.size() == kMostNewShovels)
      return bad_request("the pattern matches more than 1000 queues");
    names.emplace_back(queue->record->name);
    shovels.parameters.push_back(move_shovel(*queue->record, remote, !sends_back));
  }
  Answer answer = json_answer(json::object{{"queues", names}, {"dry_run", dry_run}});
  if (dry_run || names.empty()) return answer;
  return carry_out(call, ImportDefinitions{share(std::move(shovels))},
                   [answer](const TopologyAnswer&) { return answer; });
}

}  // namespace

void add_move_in(RouteTable& table) {
  table.add("/api/coney/move-in/{vhost}", {post(Need::kAdministrator, move_in)});
}

}  // namespace coney::management
