#include "broker/channel/queue_methods.h"

#include "broker/arguments/equivalence.h"
#include "broker/arguments/queue_arguments.h"
#include "broker/arguments/resource_text.h"
#include "broker/channel/client_audit.h"
#include "broker/channel/client_checks.h"
#include "broker/channel/declared_name.h"
#include "broker/log/log.h"
#include "broker/message/direct_reply.h"
#include "broker/shard/server_context.h"
#include "broker/shard/shard_stats.h"

namespace coney {
namespace {

// Some applications delete a temporary queue for each request, which would flood the log.
log::Level level_of_removal(const QueueRecord& queue) {
  return queue.exclusive || queue.auto_delete ? log::Level::kDebug : log::Level::kInfo;
}

void log_removal(ChannelClient& client, log::Level level, std::string_view verb,
                 std::string_view queue, std::uint64_t messages) {
  log::write(log::Category::kTopology, level, "user '{}' on connection {} has {} {} (messages: {})",
             client.user(), client.connection().identity().title(), verb,
             queue_text(queue, client.vhost_name()), messages);
}

// ---- answers ----

void count_declare(Shard& shard) {
  if (ShardStats* stats = shard.stats()) ++stats->churn().queue_declared;
}

// queue.declare-ok of a queue that exists, if it still does. Else 404, unless `instead()`.
template <typename Instead>
void send_queue_counts(ChannelClient& client, const std::string& name, Instead instead) {
  if (!client.vhost().find_queue(name) && instead()) return;
  const CatalogQueue* queue = lookup_queue(client, name);
  if (!queue) return;
  client.ask(queue->id, CountCall{}, [&client, name, instead](QueueAnswer& answer) {
    if (answer.status == QueueStatus::kGone) {
      if (instead()) return;
      return client.fail(
          channel_error(ReplyCode::kNotFound, "no " + queue_text(name, client.vhost_name())));
    }
    if (answer.status == QueueStatus::kNoLeader) return client.fail(has_no_leader(client, name));
    client.send(amqp::QueueDeclareOk{.queue = name,
                                     .message_count = static_cast<std::uint32_t>(answer.messages),
                                     .consumer_count = answer.consumers});
  });
}

// `since`: of a declare that is tried again, see answer_redeclared().
void create_queue(ChannelClient& client, QueueRecord record, bool no_wait,
                  std::optional<std::uint64_t> since = std::nullopt);
bool check_new_queue(ChannelClient& client, QueueRecord& record);

// Of a declare that was made at the uptime() `since`. A queue that is on its way out, as after its
// last consumer, is made anew. Not behind further commands: their answers would come first.
void answer_redeclared(ChannelClient& client, QueueRecord record, std::uint64_t since) {
  constexpr std::uint64_t kUntilDeleted = 5'000;  // milliseconds
  const auto kept = std::make_shared<QueueRecord>(std::move(record));
  send_queue_counts(client, kept->name, [&client, kept, since] {
    const bool is_late = client.shard().uptime() > since + kUntilDeleted;
    if (is_late || client.has_commands()) return false;
    if (kept->name.starts_with(kReservedPrefix)) return false;  // only the broker gives such names
    if (check_new_queue(client, *kept)) create_queue(client, std::move(*kept), false, since);
    return true;
  });
}

// ---- direct reply-to ----

// The pseudo-queue or a token, passive or not.
void declare_direct_reply(ChannelClient& client, const amqp::QueueDeclare& declare) {
  auto answer = [&client, name = std::string(declare.queue), no_wait = declare.no_wait] {
    if (!no_wait) client.send(amqp::QueueDeclareOk{.queue = name, .consumer_count = 1});
  };
  if (declare.queue == kDirectReplyQueue) return answer();
  const auto address =
      parse_direct_reply_token(declare.queue, client.shard().server().cluster.self);
  if (!address) return client.fail_connection(ReplyCode::kInternalError, "");
  client.connection().ask_direct_reply(*address, [&client, answer,
                                                  name = std::string(declare.queue)](bool alive) {
    if (alive) return answer();
    client.handles(amqp::QueueDeclare::kMethod.id);
    client.fail(channel_error(ReplyCode::kNotFound, "no " + queue_text(name, client.vhost_name())));
  });
}

// ---- declare ----

void declare_queue_passively(ChannelClient& client, const amqp::QueueDeclare& declare) {
  const std::string name = without_line_ends(declare.queue);
  if (check_any_access(client, "queue", name) && lookup_queue(client, name)) {
    client.set_last_queue(name);
    if (!declare.no_wait) send_queue_counts(client, name, [] { return false; });
  }
}

// The type of a declare without x-queue-type is the vhost's, else the node's.
QueueDeclaration declaration_of(ChannelClient& client, const QueueRecord& record) {
  QueueDeclaration declaration{record.vhost,     record.name,        record.durable,
                               record.exclusive, record.auto_delete, record.arguments};
  const std::string& of_vhost = client.vhost().record->default_queue_type;
  const std::string& name =
      of_vhost.empty() ? client.shard().config().default_queue_type : of_vhost;
  if (auto type = parse_queue_type(name)) declaration.default_type = *type;
  return declaration;
}

// True when the queue exists: the declare is answered then.
bool redeclare_queue(ChannelClient& client, const QueueRecord& record, bool no_wait) {
  const CatalogQueue* existing = client.vhost().find_queue(record.name);
  if (!existing) return false;
  if (!existing->id.valid()) {
    if (!existing->record->durable) return false;  // The topology may give it up.
    client.fail(home_is_down(client, *existing));
    return true;
  }
  // Its connection may have ended, and the queue be about to go: the topology knows.
  const bool same_owner = existing->owner == client.id().connection;
  if (existing->owner.valid() && !same_owner) return false;
  QueueRecord received = record;
  received.arguments = with_queue_type(declaration_of(client, record));
  if (auto type = received.arguments.find("x-queue-type"); type && type->as_string()) {
    received.type = *type->as_string();
  }
  if (auto fault = check_queue_equivalence(*existing->record, received, same_owner)) {
    client.fail(*fault);
  } else {
    count_declare(client.shard());
    client.set_last_queue(record.name);
    if (!no_wait) answer_redeclared(client, std::move(received), client.shard().uptime());
  }
  return true;
}

// A queue that may send messages on to an exchange needs rights on both.
bool check_dead_letters(ChannelClient& client, const QueueRecord& record) {
  if (auto fault = check_dead_letter_exchange(declaration_of(client, record))) {
    client.fail(*fault);
    return false;
  }
  const std::string* exchange = dead_letter_exchange(record.arguments);
  return !exchange || (check_access(client, Access::kRead, "queue", record.name) &&
                       check_access(client, Access::kWrite, "exchange", *exchange));
}

// Completes the record. False: failed.
bool check_new_queue(ChannelClient& client, QueueRecord& record) {
  if (!check_dead_letters(client, record)) return false;
  auto checked = check_queue_arguments(declaration_of(client, record));
  if (!checked) {
    client.fail(checked.error());
    return false;
  }
  record.type = queue_type_name(checked->settings.type);
  record.arguments = std::move(checked->table);
  return true;
}

void create_queue(ChannelClient& client, QueueRecord record, bool no_wait,
                  std::optional<std::uint64_t> since) {
  if (record.exclusive) client.connection().exclusive_queue_declared();
  const ConnectionId owner = record.exclusive ? client.id().connection : ConnectionId{};
  client.set_last_queue(record.name);
  DeclareQueue command{record, client.shard().id(), owner};
  client.command(
      std::move(command), [&client, record = std::move(record), no_wait, since](bool existed) {
        if (!since) count_declare(client.shard());
        if (no_wait) return;
        if (!existed) return client.send(amqp::QueueDeclareOk{.queue = record.name});
        if (!since) return answer_redeclared(client, record, client.shard().uptime());
        // The queue may stay for seconds, if its node cannot be reached.
        client.connection().pause(std::chrono::milliseconds(10), [&client, record, since] {
          client.handles(amqp::QueueDeclare::kMethod.id);
          answer_redeclared(client, record, *since);
        });
      });
}

void declare_queue(ChannelClient& client, QueueRecord record, bool no_wait) {
  const bool server_named = record.name.empty();
  if (server_named) {
    if (auto fault = check_server_named(declaration_of(client, record))) {
      return client.fail(*fault);
    }
    record.name = client.rights().keep_name("amq.gen-" + random_name());
  }
  if (!check_access(client, Access::kConfigure, "queue", record.name)) return;
  if (!client.connection().joining_commands() && redeclare_queue(client, record, no_wait)) return;
  if (!server_named && record.name.starts_with(kReservedPrefix)) {
    return client.fail(
        channel_error(ReplyCode::kAccessRefused,
                      "queue name '" + record.name + "' contains reserved prefix 'amq.*'"));
  }
  if (!check_new_queue(client, record)) return;
  create_queue(client, std::move(record), no_wait);
}

}  // namespace

void handle(ChannelClient& client, const amqp::QueueDeclare& declare) {
  const bool direct_reply = declare.queue.starts_with(kDirectReplyQueue);
  if ((direct_reply || declare.passive) && client.connection().put_off()) return;
  if (direct_reply) return declare_direct_reply(client, declare);
  if (declare.passive) return declare_queue_passively(client, declare);
  auto table = argument_table(client, declare.arguments);
  if (!table) return;
  QueueRecord record;
  record.vhost = client.vhost_name();
  record.name = without_line_ends(declare.queue);
  record.durable = declare.durable && !declare.exclusive;  // it ends with its connection
  record.exclusive = declare.exclusive;
  record.auto_delete = declare.auto_delete;
  record.arguments = std::move(*table);
  declare_queue(client, std::move(record), declare.no_wait);
}

void handle(ChannelClient& client, const amqp::QueuePurge& purge) {
  const auto name = queue_name(client, purge.queue);
  if (!name || !check_access(client, Access::kRead, "queue", *name)) return;
  const CatalogQueue* queue = lookup_queue(client, *name);
  if (!queue) return;
  if (queue->settings->type == QueueType::kStream) {
    return client.fail(connection_error(
        ReplyCode::kNotImplemented,
        "queue.purge not supported by stream queues " + queue_text(*name, client.vhost_name())));
  }
  client.ask(queue->id, PurgeCall{},
             [&client, id = queue->id, name = *name, no_wait = purge.no_wait,
              record = queue->record](QueueAnswer& answer) {
               if (is_unanswered(id, answer)) return client.fail(has_no_leader(client, name));
               log_removal(client, level_of_removal(*record), "purged", name, answer.messages);
               audit_purge(client.connection(), *record, answer.messages);
               if (no_wait) return;
               client.send(amqp::QueuePurgeOk{.message_count =
                                                  static_cast<std::uint32_t>(answer.messages)});
             });
}

namespace {

ProtocolError condition_not_supported(const std::string& queue, bool if_unused) {
  return connection_error(ReplyCode::kNotImplemented,
                          "cannot delete " + queue + ". queue.delete operations with " +
                              (if_unused ? "if-unused" : "if-empty") +
                              " flag set are not supported by quorum queues");
}

// The name's view in `remove` is not used.
void delete_known_queue(ChannelClient& client, const std::string& name,
                        const amqp::QueueDelete& remove) {
  auto deleted = [&client, no_wait = remove.no_wait](std::uint64_t messages) {
    if (no_wait) return;
    client.send(amqp::QueueDeleteOk{.message_count = static_cast<std::uint32_t>(messages)});
  };
  if (!client.vhost().find_queue(name)) return deleted(0);
  const CatalogQueue* queue = lookup_queue(client, name);
  if (!queue) return;
  const std::string text = queue_text(name, client.vhost_name());
  if (queue->settings->type == QueueType::kQuorum && (remove.if_unused || remove.if_empty)) {
    return client.fail(condition_not_supported(text, remove.if_unused));
  }
  const DeleteCall call{remove.if_unused, remove.if_empty};
  const DeleteQueue command{client.vhost_name(), name, queue->stored_id};
  client.ask(
      queue->id, call,
      [&client, call, command, text, id = queue->id, deleted,
       level = level_of_removal(*queue->record)](QueueAnswer& answer) {
        if (answer.status == QueueStatus::kInUse) {
          return client.fail(channel_error(ReplyCode::kPreconditionFailed, text + " in use"));
        }
        if (answer.status == QueueStatus::kNotEmpty) {
          return client.fail(channel_error(ReplyCode::kPreconditionFailed, text + " not empty"));
        }
        if (call.has_condition() && is_unanswered(id, answer)) {
          return client.fail(has_no_leader(client, command.name));
        }
        DeleteQueue counted = command;
        if (answer.status == QueueStatus::kOk) counted.messages = answer.messages;
        client.connection().ask_topology(counted, nullptr,
                                         [&client, deleted, level, name = command.name,
                                          messages = answer.messages](TopologyAnswer& done) {
                                           if (done.error) {
                                             client.handles(amqp::QueueDelete::kMethod.id);
                                             return client.fail(*done.error);
                                           }
                                           log_removal(client, level, "deleted", name, messages);
                                           deleted(messages);
                                         });
      });
}

}  // namespace

void handle(ChannelClient& client, const amqp::QueueDelete& remove) {
  const auto given = queue_name(client, remove.queue);
  if (!given) return;
  const std::string name = without_line_ends(*given);
  if (!check_access(client, Access::kConfigure, "queue", name)) return;
  const bool is_alone = client.shard().server().cluster.self == NodeNumber{};
  if (is_alone || client.vhost().find_queue(name)) return delete_known_queue(client, name, remove);
  // This node may only be behind. A deletion that fits no queue brings it up to date.
  constexpr StoredQueueId kNoQueue{UINT64_MAX};
  client.connection().ask_topology(DeleteQueue{client.vhost_name(), name, kNoQueue}, nullptr,
                                   [&client, name, remove](TopologyAnswer& done) {
                                     client.handles(amqp::QueueDelete::kMethod.id);
                                     done.error ? client.fail(*done.error)
                                                : delete_known_queue(client, name, remove);
                                   });
}

}  // namespace coney
