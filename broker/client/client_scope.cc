#include "broker/client/client_scope.h"

#include <cassert>

#include "broker/access/rules/access_rules.h"
#include "broker/client/connection_limits.h"
#include "broker/model/arguments/equivalence.h"
#include "broker/model/arguments/resource_text.h"
#include "broker/shard/peer_links.h"
#include "broker/shard/server_context.h"
#include "protocols/limits.h"

namespace coney {

// A vhost takes its connections with it.
const Vhost& ClientScope::vhost() {
  const Vhost* vhost = catalog().find_vhost(vhost_name());
  assert(vhost);
  return *vhost;
}

// ---- errors ----

void ClientScope::fail(ProtocolError error) {
  error.method = request_;
  connection_.fail(number_, std::move(error));
}

void ClientScope::fail_connection(ReplyCode code, std::string text) {
  connection_.fail(number_, connection_error(code, std::move(text)));
}

bool ClientScope::passes(MaybeError error) {
  if (!error) return true;
  if (!rights_.has_questions()) fail(std::move(*error));
  return false;
}

void ClientScope::authorise(const std::function<void()>& step) {
  step();
  if (!rights_.has_questions()) return;
  rights_.ask(later([this, step] {
    if (!closing_) authorise(step);
  }));
}

// ---- lookups ----

const CatalogQueue* ClientScope::find_queue(std::string_view name) {
  const CatalogQueue* queue = vhost().find_queue(name);
  if (!queue) {
    fail_without_queue(name);
  } else if (queue->owner.valid() && queue->owner != connection_.id()) {
    fail(exclusive_queue_locked(*queue->record));
  } else if (!queue->id.valid()) {
    fail_without_home(*queue);
  } else {
    return queue;
  }
  return nullptr;
}

const CatalogQueue* ClientScope::find_readable_queue(std::string_view name) {
  const Question reads = queue_question(vhost_name(), Access::kRead, name);
  return passes(check_access(*this, reads)) ? find_queue(name) : nullptr;
}

// A lost link answers calls before the catalog shows that the queue's node is down.
bool ClientScope::is_out_of_reach(const CatalogQueue& queue) {
  const PeerLinks* links = shard().server().cluster.links;
  if (!links) return false;
  const NodeNumber node = node_of(queue.id.shard);
  return !queue.id.valid() || (node != NodeNumber{} && !links->is_connected(node));
}

void ClientScope::fail_without_queue(std::string_view name) {
  const CatalogQueue* queue = vhost().find_queue(name);
  if (queue && is_out_of_reach(*queue)) return fail_without_home(*queue);
  fail(channel_error(ReplyCode::kNotFound, "no " + queue_text(name, vhost_name()),
                     ErrorKind::kNoQueue));
}

void ClientScope::fail_without_leader(std::string_view queue) {
  fail(channel_error(
      ReplyCode::kNotFound,
      "failed to perform operation on " + queue_text(queue, vhost_name()) + " due to timeout",
      ErrorKind::kNoLeader));
}

void ClientScope::fail_without_home(const CatalogQueue& queue) {
  const std::string home(catalog().node_name(queue.home));
  fail(channel_error(ReplyCode::kNotFound,
                     "home node '" + home + "' of " + (queue.record->durable ? "durable " : "") +
                         queue_text(queue.record->name, queue.record->vhost) +
                         " is down or inaccessible",
                     ErrorKind::kNoLeader));
}

// Large transactions are refused first. Transactions must not raise an alarm, which would block
// their commits.
bool ClientScope::keep(TransactionShare& transaction, std::size_t bytes) {
  OpenTransactions& all = shard().server().limits->open_transactions();
  if (transaction.add(all, bytes)) return true;
  const std::uint64_t budget = all.budget;
  if (transaction.bytes() <= budget / 4 && all.bytes <= budget + budget / 4 &&
      connection().may_keep(bytes))
    return true;
  fail_connection(ReplyCode::kResourceError,
                  "the node lacks the memory for so large a transaction");
  return false;
}

bool ClientScope::keep(const amqp::Table& arguments) {
  constexpr std::size_t kGrowthInMemory = 8;
  std::string encoded;
  amqp::encode_table(encoded, arguments);
  if (encoded.size() <= limit::kUsualKeptField ||
      connection().may_keep(kGrowthInMemory * encoded.size()))
    return true;
  fail_connection(ReplyCode::kResourceError, "the node lacks the memory for such large arguments");
  return false;
}

// ---- waiting for queues and the topology ----

void ClientScope::ask_named(std::string name, QueueId queue, QueueCall call,
                            ClientRequests::QueueThen then) {
  ask(queue, std::move(call),
      [this, name = std::move(name), queue, then = std::move(then)](QueueAnswer& answer) {
        if (answer.status != QueueStatus::kGone) return then(answer);
        await_deletion(name, queue, shard().now() + std::chrono::seconds(1), then);
      });
}

// The request does not wait behind further commands, whose answers would come first.
void ClientScope::await_deletion(const std::string& name, QueueId closed,
                                 Shard::Clock::time_point until,
                                 const ClientRequests::QueueThen& then) {
  const CatalogQueue* queue = vhost().find_queue(name);
  const bool is_going = queue && queue->id == closed && !is_out_of_reach(*queue);
  if (!is_going || has_commands() || shard().now() >= until) {
    QueueAnswer gone{.status = QueueStatus::kGone};
    return then(gone);
  }
  requests().pause_channel(
      number_, std::chrono::milliseconds(10),
      later([this, name, closed, until, then] { await_deletion(name, closed, until, then); }));
}

std::optional<PermittedCommand> ClientScope::permit(TopologyCommand command) {
  const auto fits = [&]<typename Command>(const Command& each) {
    if constexpr (requires { each.record.arguments; } && !std::is_same_v<Command, Unbind>)
      return keep(each.record.arguments);
    return true;
  };
  if (!std::visit(fits, command)) return std::nullopt;
  std::optional<PermittedCommand> permitted;
  passes(PermittedCommand::check(*this, std::move(command), permitted));
  return permitted;
}

// The loop goes on behind an open question, so that a backend gets many questions at once.
void ClientScope::permit_all(std::vector<TopologyCommand> commands,
                             std::function<void(std::vector<PermittedCommand>)> then) {
  authorise([this, commands = std::move(commands), then = std::move(then)] {
    std::vector<PermittedCommand> all;
    all.reserve(commands.size());
    for (const TopologyCommand& each : commands) {
      std::optional<PermittedCommand> permitted = permit(each);
      if (!permitted && !rights_.has_questions()) return;
      if (permitted) all.push_back(std::move(*permitted));
    }
    if (all.size() == commands.size()) then(std::move(all));
  });
}

void ClientScope::command(PermittedCommand command, std::function<void(bool existed)> then) {
  if (!commands_) commands_ = std::make_shared<CommandChain>();
  ++unanswered_commands_;
  requests().ask_topology(std::move(command), commands_,
                          [this, then = std::move(then), request = request_](auto& answer) {
                            --unanswered_commands_;
                            if (answer.skipped || closing_) return;  // An earlier one has failed.
                            request_ = request;
                            if (!answer.error) return then(answer.existed);
                            commands_.reset();  // The channel may outlive the error.
                            fail(*answer.error);
                          });
}

void ClientScope::delete_unused_queue(QueueId queue, const std::string& name,
                                      ChangeLog::Time asked_at, std::function<void()> then) {
  const StoredQueueId id = catalog().stored_id(vhost_name(), name, queue);
  DeleteQueue deletion{vhost_name(), name, id, deletion_reason::kAutoDelete};
  deletion.asked_at = asked_at;
  requests().ask_topology(PermittedCommand::end_of_life(std::move(deletion)), nullptr,
                          [this, queue, then = std::move(then)](TopologyAnswer& answer) {
                            if (answer.error) shard().routes().tell(queue, DeleteCall{});
                            then();
                          });
}

}  // namespace coney
