// The requests to /queues.

#include <utility>
#include <vector>

#include "broker/access/rules/access_rules.h"
#include "broker/client/queue_requests.h"
#include "broker/model/amqp10_message/message_fields.h"
#include "broker/model/message/direct_reply.h"
#include "broker/protocols/amqp10/management_call.h"
#include "broker/shard/server_context.h"

namespace coney::management_link {
namespace {

// ---- descriptions ----

struct QueueDescription {
  QueueRecord record;
  std::uint64_t messages = 0;
  std::uint32_t consumers = 0;
  std::string leader{};  // It is empty if there is none.
  std::vector<std::string> replicas{};
};

void write_string_array(amqp10::Writer& to, const std::vector<std::string>& texts) {
  std::string elements;
  amqp::Encoder inner(elements);
  inner.u32(static_cast<std::uint32_t>(texts.size()));
  inner.u8(amqp10::code::kString32);
  for (const std::string& text : texts) inner.long_string(text);
  std::string array;
  amqp::Encoder outer(array);
  outer.u8(amqp10::code::kArray32);
  outer.long_string(elements);
  to.value(amqp10::Value::of(array));
}

std::string encode_queue(const QueueDescription& queue) {
  std::string body;
  amqp10::Writer to(body);
  const auto entry = [&to](std::string_view key) -> amqp10::Writer& {
    to.string(key);
    return to;
  };
  const amqp10::Writer::Mark mark = to.begin();
  entry("name").string(queue.record.name);
  entry("vhost").string(queue.record.vhost);
  entry("type").string(queue.record.type);
  entry("durable").boolean(queue.record.durable);
  entry("auto_delete").boolean(queue.record.auto_delete);
  entry("exclusive").boolean(queue.record.exclusive);
  write_as_amqp10(entry("arguments"), amqp::Value::table(queue.record.arguments));
  entry("message_count").uint64(queue.messages);
  entry("consumer_count").uint32(queue.consumers);
  if (!queue.leader.empty()) entry("leader").string(queue.leader);
  write_string_array(entry("replicas"), queue.replicas);
  to.end_map(mark);
  return body;
}

std::string name_of_node(ClientScope& client, NodeNumber node) {
  if (node == NodeNumber{}) return client.shard().server().node_name;
  return std::string(client.catalog().node_name(node));
}

// The first replica is taken for the leader, which it is in a new queue.
QueueDescription description_of(ClientScope& client, const CatalogQueue& queue,
                                const QueueCounts& counts) {
  QueueDescription description{*queue.record, counts.messages, counts.consumers};
  for (const MemberId member : queue.members) {
    std::string node = name_of_node(client, node_of(member));
    if (!node.empty()) description.replicas.push_back(std::move(node));
  }
  if (description.replicas.empty()) description.replicas = {name_of_node(client, queue.home)};
  description.leader = description.replicas.front();
  return description;
}

void describe_queue(const CallPtr& call, Status status, const QueueCounts& counts) {
  ClientScope& client = call->client;
  const CatalogQueue* queue = client.vhost().find_queue(counts.name);
  if (!queue) return client.fail_without_queue(counts.name);
  QueueDescription description = description_of(client, *queue, counts);
  if (status == Status::kCreated || description.replicas.size() == 1)
    return call->answer(status, encode_queue(description));
  description.leader.clear();
  client.ask(queue->id, StatusCall{}, [call, status, description](const QueueAnswer& answer) {
    QueueDescription led = description;
    for (const ReplicaStatus& replica : answer.group.replicas) {
      if (replica.leads) led.leader = name_of_node(call->client, replica.node);
    }
    call->answer(status, encode_queue(led));
  });
}

// ---- GET ----

// A responder asks for the queue to learn whether the requester is still there.
void get_direct_reply_queue(const CallPtr& call, const std::string& name) {
  ClientScope& client = call->client;
  const auto address = parse_direct_reply_token(name, client.shard().server().cluster.self);
  if (!address) return client.fail_without_queue(name);
  const QueueDescription description{
      .record = {client.vhost_name(), name, "rabbit_volatile_queue", false, true, false, {}},
      .consumers = 1,
      .leader = name_of_node(client, node_of(address->connection.shard))};
  client.requests().ask_direct_reply(*address, client.later([call, description](bool is_alive) {
    is_alive ? call->answer(Status::kOk, encode_queue(description))
             : call->client.fail_without_queue(description.record.name);
  }));
}

// Unlike a passive declare, this also shows the exclusive queues of other connections.
void get_known_queue(const CallPtr& call, const std::string& name) {
  ClientScope& client = call->client;
  const CatalogQueue* queue = client.vhost().find_queue(name);
  if (!queue) return client.fail_without_queue(name);
  if (!queue->id.valid()) return client.fail_without_home(*queue);
  client.ask_named(name, queue->id, CountCall{}, [call, name](const QueueAnswer& answer) {
    if (answer.status == QueueStatus::kNoLeader) return call->client.fail_without_leader(name);
    if (answer.status == QueueStatus::kGone) return call->client.fail_without_queue(name);
    describe_queue(call, Status::kOk, {name, answer.messages, answer.consumers});
  });
}

// ---- changes ----

std::optional<StoredQueueId> stored_id_of(ClientScope& client, const std::string& name) {
  const CatalogQueue* queue = client.vhost().find_queue(name);
  return queue ? std::optional(queue->stored_id) : std::nullopt;
}

// A declare may replace a queue of the same name that was on its way out.
void declare_and_describe(const CallPtr& call, QueueRecord record) {
  record.vhost = call->client.vhost_name();
  const auto before = stored_id_of(call->client, record.name);
  declare_queue(call->client, std::move(record), [call, before](const QueueCounts& counts) {
    const bool is_new = stored_id_of(call->client, counts.name) != before;
    describe_queue(call, is_new ? Status::kCreated : Status::kOk, counts);
  });
}

ThenRemoved answer_with_count(const CallPtr& call) {
  return [call](std::uint64_t messages) {
    std::string body;
    amqp10::Writer to(body);
    const amqp10::Writer::Mark mark = to.begin();
    to.string("message_count");
    to.uint64(messages);
    to.end_map(mark);
    call->answer(Status::kOk, body);
  };
}

}  // namespace

void get_queue(const CallPtr& call) {
  ClientScope& client = call->client;
  std::string name;
  if (!call->passes(read_name(call->target.segment, name))) return;
  const Question reads = queue_question(client.vhost_name(), Access::kRead, name);
  if (!client.passes(check_any_access(client, reads))) return;
  if (is_direct_reply_address(name)) return get_direct_reply_queue(call, name);
  if (client.vhost().find_queue(name)) return get_known_queue(call, name);
  call->catch_up([call, name] { get_known_queue(call, name); });
}

void put_queue(const CallPtr& call) {
  QueueRecord record;
  if (!call->passes(read_queue(call->request.body, record)) ||
      !call->passes(read_name(call->target.segment, record.name)))
    return;
  if (record.name.empty())
    return call->refuse(Status::kBadRequest, "declare queue with empty name not allowed");
  if (!call->check_no_line_ends(record.name) || !call->check_not_reserved("queue", record.name))
    return;
  if (call->client.vhost().find_queue(record.name))
    return declare_and_describe(call, std::move(record));
  // The status says whether the queue is new, and this node may only be behind.
  call->catch_up([call, record] { declare_and_describe(call, record); });
}

// The broker chooses the name.
void post_queue(const CallPtr& call) {
  QueueRecord record;
  if (call->passes(read_queue(call->request.body, record)))
    declare_and_describe(call, std::move(record));
}

void remove_queue(const CallPtr& call) {
  std::string name;
  if (call->passes(read_name(call->target.segment, name)) && call->check_no_line_ends(name))
    delete_queue(call->client, name, {}, answer_with_count(call));
}

void remove_messages(const CallPtr& call) {
  std::string name;
  if (call->passes(read_name(call->target.segment, name)))
    purge_queue(call->client, name, answer_with_count(call));
}

}  // namespace coney::management_link
