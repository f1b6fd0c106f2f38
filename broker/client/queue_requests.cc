#include "broker/client/queue_requests.h"

#include "broker/access/rules/access_rules.h"
#include "broker/access/rules/declare_rules.h"
#include "broker/access/rules/declared_name.h"
#include "broker/base/log/log.h"
#include "broker/client/client_audit.h"
#include "broker/model/arguments/equivalence.h"
#include "broker/model/arguments/resource_text.h"
#include "broker/shard/server_context.h"
#include "broker/shard/shard_stats.h"

namespace coney {

// ---- declare ----

namespace {

void count_declare(Shard& shard) {
  if (ShardStats* stats = shard.stats()) ++stats->churn().queue_declared;
}

// If the queue is gone, the request fails unless `instead` returns true.
void count_queue(ClientScope& client, const std::string& name, const ThenCounted& then,
                 const std::function<bool()>& instead) {
  if (!client.vhost().find_queue(name) && instead()) return;
  const CatalogQueue* queue = client.find_queue(name);
  if (!queue) return;
  client.ask_named(name, queue->id, CountCall{},
                   [&client, name, then, instead](QueueAnswer& answer) {
                     if (answer.status == QueueStatus::kNoLeader)
                       return client.fail_without_leader(name);
                     if (answer.status != QueueStatus::kGone)
                       return then({name, answer.messages, answer.consumers});
                     if (!instead()) client.fail_without_queue(name);
                   });
}

// `since` is set for a declare that is tried again; see answer_redeclared().
void create_queue(ClientScope& client, QueueRecord record, ThenCounted then,
                  std::optional<std::uint64_t> since = std::nullopt);

// Answers a declare that was made at the uptime() `since`. A queue that is on its way out, as after
// its last consumer, is made anew. That is not done behind further commands, whose answers would
// come first.
void answer_redeclared(ClientScope& client, QueueRecord record, const ThenCounted& then,
                       std::uint64_t since) {
  constexpr std::uint64_t kUntilDeleted = 5'000;  // milliseconds
  const auto kept = std::make_shared<const QueueRecord>(std::move(record));
  count_queue(client, kept->name, then, [&client, kept, then, since] {
    const bool is_late = client.shard().uptime() > since + kUntilDeleted;
    if (is_late || client.has_commands()) return false;
    if (kept->name.starts_with(kReservedPrefix)) return false;  // Only the broker gives such names.
    client.authorise([&client, kept, then, since] {
      QueueRecord anew = *kept;
      if (client.passes(check_new_queue(client, anew, false)))
        create_queue(client, std::move(anew), then, since);
    });
    return true;
  });
}

void create_queue(ClientScope& client, QueueRecord record, ThenCounted then,
                  std::optional<std::uint64_t> since) {
  if (record.exclusive) client.connection().exclusive_queue_declared();
  const ConnectionId owner = record.exclusive ? client.id().connection : ConnectionId{};
  DeclareQueue command{record, client.shard().id(), owner};
  client.command(std::move(command), [&client, record = std::move(record), then = std::move(then),
                                      since](bool existed) {
    if (!since) count_declare(client.shard());
    if (!then) return;
    if (!existed) return then({record.name});
    if (!since) return answer_redeclared(client, record, then, client.shard().uptime());
    // The queue may stay for seconds, if its node cannot be reached.
    client.requests().pause(std::chrono::milliseconds(10),
                            client.later([&client, record, then, since] {
                              answer_redeclared(client, record, then, *since);
                            }));
  });
}

// Returns the queue if the catalog suffices to answer its declare. The topology may give up a
// transient queue whose node is away, and knows whether an exclusive queue's connection has ended.
const CatalogQueue* find_redeclared(ClientScope& client, const std::string& name) {
  const CatalogQueue* queue =
      client.requests().is_joining() ? nullptr : client.vhost().find_queue(name);
  if (!queue) return nullptr;
  if (!queue->id.valid())
    return queue->record->durable && !queue->record->exclusive ? queue : nullptr;
  return queue->owner.valid() && queue->owner != client.id().connection ? nullptr : queue;
}

// Returns false if the request has failed.
bool redeclare_queue(ClientScope& client, const CatalogQueue& existing, QueueRecord record,
                     const ThenCounted& then) {
  if (!existing.id.valid()) {
    client.fail_without_home(existing);
    return false;
  }
  complete_redeclared_queue(client, record);
  const bool same_owner = existing.owner == client.id().connection;
  if (auto fault = check_queue_equivalence(*existing.record, record, same_owner)) {
    client.fail(*fault);
    return false;
  }
  count_declare(client.shard());
  if (then) answer_redeclared(client, std::move(record), then, client.shard().uptime());
  return true;
}

}  // namespace

std::optional<std::string> declare_queue(ClientScope& client, QueueRecord record, ThenCounted then,
                                         std::string_view prefix) {
  const bool is_server_named = record.name.empty();
  if (is_server_named) {
    if (!client.passes(check_server_named_queue(client, record))) return std::nullopt;
    record.name = client.rights().keep_name(std::string(prefix) + random_name());
  }
  std::string name = record.name;
  if (!client.passes(check_access(client, queue_question(record.vhost, Access::kConfigure, name))))
    return std::nullopt;
  if (const CatalogQueue* existing = find_redeclared(client, name)) {
    if (!redeclare_queue(client, *existing, std::move(record), then)) return std::nullopt;
  } else {
    if (!client.passes(check_new_queue(client, record, is_server_named))) return std::nullopt;
    create_queue(client, std::move(record), std::move(then));
  }
  return name;
}

bool declare_queue_passively(ClientScope& client, const std::string& name,
                             const ThenCounted& then) {
  const Question question = queue_question(client.vhost_name(), Access::kRead, name);
  if (client.requests().put_off() || !client.passes(check_any_access(client, question)) ||
      !client.find_queue(name))
    return false;
  if (then) count_queue(client, name, then, [] { return false; });
  return true;
}

// ---- purge and delete ----

namespace {

// Some applications delete a temporary queue for each request, which would flood the log.
void log_removal(ClientScope& client, std::string_view verb, const QueueRecord& queue,
                 std::uint64_t messages) {
  const auto level = queue.exclusive || queue.auto_delete ? log::Level::kDebug : log::Level::kInfo;
  log::write(log::Category::kTopology, level, "user '{}' on connection {} has {} {} (messages: {})",
             client.user(), client.connection().identity().title(), verb,
             queue_text(queue.name, queue.vhost), messages);
}

ProtocolError condition_not_supported(const QueueRecord& queue, bool if_unused) {
  return connection_error(
      ReplyCode::kNotImplemented,
      "cannot delete " + queue_text(queue.name, queue.vhost) + ". queue.delete operations with " +
          (if_unused ? "if-unused" : "if-empty") + " flag set are not supported by quorum queues");
}

void delete_known_queue(ClientScope& client, const PermittedCommand& deletion,
                        const std::string& name, DeleteCall call, const ThenRemoved& then) {
  if (!client.vhost().find_queue(name)) return then(0);
  const CatalogQueue* queue = client.find_queue(name);
  if (!queue) return;
  if (queue->settings->type == QueueType::kQuorum && call.has_condition())
    return client.fail(condition_not_supported(*queue->record, call.if_unused));
  const auto asked_at =
      call.has_condition() ? std::optional(ChangeLog::Clock::now()) : std::nullopt;
  const auto take_out = [&client, deletion, call, then, asked_at, record = queue->record,
                         id = queue->id, stored_id = queue->stored_id](QueueAnswer& answer) {
    if (!client.passes(check_deletion_answer(answer, record->vhost, record->name))) return;
    if (call.has_condition() && is_unanswered(id, answer))
      return client.fail_without_leader(record->name);
    const auto agreed = answer.status == QueueStatus::kOk
                            ? std::optional<std::uint64_t>(answer.messages)
                            : std::nullopt;
    const auto deleted = [&client, then, record, messages = answer.messages](TopologyAnswer& done) {
      if (done.error) return client.fail(*done.error);
      log_removal(client, "deleted", *record, messages);
      then(record->type == "stream" ? 0 : messages);  // As in RabbitMQ.
    };
    client.requests().ask_topology(deletion.of_queue(stored_id, agreed, asked_at), nullptr,
                                   client.later(deleted));
  };
  client.ask(queue->id, call, take_out);
}

}  // namespace

void purge_queue(ClientScope& client, const std::string& name, ThenRemoved then) {
  const CatalogQueue* queue = client.find_readable_queue(name);
  if (!queue) return;
  if (queue->settings->type == QueueType::kStream) {
    return client.fail(connection_error(
        ReplyCode::kNotImplemented,
        "queue.purge not supported by stream queues " + queue_text(name, client.vhost_name())));
  }
  client.ask(queue->id, PurgeCall{},
             [&client, id = queue->id, record = queue->record,
              then = std::move(then)](QueueAnswer& answer) {
               if (is_unanswered(id, answer)) return client.fail_without_leader(record->name);
               log_removal(client, "purged", *record, answer.messages);
               audit_purge(client.connection(), *record, answer.messages);
               then(answer.messages);
             });
}

void delete_queue(ClientScope& client, const std::string& name, DeleteCall call,
                  const ThenRemoved& then) {
  const auto deletion = client.permit(DeleteQueue{client.vhost_name(), name});
  if (!deletion) return;
  const bool is_alone = client.shard().server().cluster.self == NodeNumber{};
  if (is_alone || client.vhost().find_queue(name))
    return delete_known_queue(client, *deletion, name, call, then);
  // This node may only be behind. A deletion that fits no queue brings it up to date.
  constexpr StoredQueueId kNoQueue{UINT64_MAX};
  client.requests().ask_topology(
      deletion->of_queue(kNoQueue), nullptr,
      client.later([&client, deletion, name, call, then](TopologyAnswer& done) {
        done.error ? client.fail(*done.error)
                   : delete_known_queue(client, *deletion, name, call, then);
      }));
}

}  // namespace coney
