#pragma once
// The one door for changes to what exists. Commands of all connections run on one thread, in one
// order: validate against its own catalog -> commit to the log of changes and to the definitions
// database (one transaction for all commands that are waiting) -> hand the new version to the
// shards
// -> answer. Where another node was quicker, its changes are applied and the commands executed
// again.
//
// Why an answer need not wait until the shards have the change: its version lies in every
// shard's inbox before the answer does, and a shard empties its inbox between reading bytes from a
// socket and parsing them. So whatever a client sends because of an answer finds the change
// applied.

#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <variant>
#include <vector>

#include "broker/base/deletion_reasons.h"
#include "broker/base/ids.h"
#include "broker/config/config.h"
#include "broker/model/trace/audit_event.h"
#include "broker/model/trace/broker_event.h"
#include "broker/topology/administration.h"
#include "broker/topology/catalog.h"
#include "broker/topology/change_log.h"
#include "broker/topology/protocol_error.h"
#include "broker/topology/queue_loss.h"
#include "persistence/definitions/definition_store.h"

namespace coney {

// Permissions and arguments have been checked by the sender; what depends on what exists is checked
// (again) here, where it is decided: existence, equivalence, and whether a binding is possible.
struct DeclareExchange {
  ExchangeRecord record;
};
struct DeleteExchange {
  std::string vhost, name;
  bool if_unused = false;
};
struct DeclareQueue {
  QueueRecord record;  // its arguments as with_queue_type() returns them
  ShardId near{};
  ConnectionId owner;
};
struct DeleteQueue {
  std::string vhost, name;
  StoredQueueId id{};         // ignored when the name has another id; 0: whatever has it
  std::string_view reason{};  // One of deletion_reason; empty if a user asks for the deletion.
  // Is set if the queue has agreed to that user's request.
  std::optional<std::uint64_t> messages{};
  // After this time, the node proposes the deletion on no newer state, and answers `skipped`.
  std::optional<ChangeLog::Time> deadline{};
  // When the queue was asked whether it may go, if the deletion depends on the answer. A queue
  // without replicas forgets its answer in a restart, which therefore makes the deletion fail.
  std::optional<ChangeLog::Time> asked_at{};
};
struct DeleteExclusiveQueues {
  ConnectionId owner;
};
struct Bind {
  BindingRecord record;
  std::string user;                      // whose topic permissions count
  ConnectionId by;                       // may bind and unbind its exclusive queues
  std::optional<std::string> client_id;  // for topic permissions, see TopicUser
  // Is set if a login backend decides in place of the catalog: whether it has allowed the key.
  std::optional<bool> topic_permit{};
};
struct Unbind {
  BindingRecord record;
  std::string user;
  ConnectionId by;
  std::optional<std::string> client_id;
  std::optional<bool> topic_permit{};
};

// A node of the cluster has ended, or begins anew: queues that lived there and do not outlive it
// are gone.
struct EndRun {
  NodeNumber node{};
};

// A node comes into the cluster, or back with another disk: who has had this name is replaced. Its
// number is given here, also in its member's id; Catalog::nodes() has it with the answer.
struct AddNode {
  std::string name;
  MemberId member{};
  // The node has no other nodes left, and announces itself. It keeps its number under any name.
  bool is_alone = false;
};
// It is gone for good, and so are the queues that lived there. Ignored when it is not known, or is
// another member.
struct RemoveNode {
  std::string name;
  std::optional<MemberId> member{};  // none: whoever has this name
  QueueLosses losses{};              // For the audit log.
};

// A node is in maintenance, or is not any more: its next start ends it, too.
struct SetMaintenance {
  NodeNumber node{};
  bool on = false;
};

// One more node is to have a replicated queue, or one fewer.
struct ChangeReplica {
  std::string vhost, queue;
  NodeNumber node{};
  bool add = false;
  bool force = false;  // The replica is removed even if those that remain have no running majority.
};

// Switches the firehose of a vhost; it is off after a start.
struct SetTracing {
  std::string vhost;
  bool on = false;
};
// Changes nothing. It is answered when this node has all that the cluster had committed before.
struct CatchUp {};
// An object of several parts comes or goes in one commit. The first command that fails, or that
// finds its part existing, gives the answer and takes the others back.
struct AllOrNothing {
  std::vector<std::variant<DeclareExchange, DeleteExchange, DeclareQueue, DeleteQueue, Bind>>
      commands;
};

using TopologyCommand =
    std::variant<DeclareExchange, DeleteExchange, DeclareQueue, DeleteQueue, DeleteExclusiveQueues,
                 Bind, Unbind, EndRun, AddNode, RemoveNode, SetMaintenance, ChangeReplica,
                 SetTracing, CatchUp, AllOrNothing, AdministrationCommand>;

struct TopologyAnswer {
  std::optional<ProtocolError> error{};
  std::optional<Refusal> refused{};  // administration commands
  // Declare and bind: it was there already, as it was to be declared. Put: it has replaced another.
  bool existed = false;
  bool skipped = false;  // not executed, see CommandChain and DeleteQueue::deadline
  // An import: what of it was left out, and what it has brought that does nothing here.
  std::vector<std::string> warnings{};
};

// Commands that are submitted before the one in front of them is answered: once one of a chain has
// failed, those behind it are skipped. Made by the sender, used by the topology thread alone.
struct CommandChain {
  bool failed = false;
};

// How the topology thread reaches the shards. Called on the topology thread.
class TopologySink {
 public:
  virtual ~TopologySink() = default;
  // To every shard, in order.
  virtual void publish(const CatalogUpdatePtr& update) = 0;
  // Of the commands that were given to this node, behind their changes.
  virtual void announce(const std::vector<BrokerEvent>& /*events*/) {}
  virtual void audit(AuditEvent&& /*event*/) {}
  virtual void answer(ConnectionId to, TopologyAnswer answer) = 0;
  virtual void close_connection(ConnectionId /*connection*/, std::string /*reason*/) {}
  // To the queue's shard, after the answers: the queue is out of all catalogs, drop it.
  virtual void retire(QueueId queue) = 0;
};

class BootstrappedQueues;

class Topology {
 public:
  // `store` may be null: nothing is kept (tests).
  Topology(std::unique_ptr<DefinitionStore> store, unsigned shards, TopologySink& sink);
  ~Topology();

  // In a cluster. `first_generation`: of queues' ids. Before load().
  void join_cluster(MemberId self, std::string name, std::uint32_t first_generation,
                    bool is_alone = false);
  // In place of a LocalChangeLog; it outlives the topology's thread. Before start().
  void set_change_log(ChangeLog& log);
  // Any thread: the log has something to do.
  void wake();
  // Any thread.
  BootstrappedQueues& bootstrapped_queues();

  // Every vhost that is made from here on gets what is in it for its name. Before start().
  void set_vhost_defaults(const VhostDefaults& defaults);
  void set_object_limits(const ObjectLimits& limits);
  // Of new queues that name no leader locator. Before start().
  void spread_leaders();
  // See QueueTraits::has_short_backlog; 0 is no limit. Before start().
  void set_short_backlog(std::uint32_t messages);
  // Where the event exchange is. Before start().
  void set_event_vhost(std::string name);

  // Before start(): load(), then the others as wanted. Each hands what it adds to the sink by
  // publish() on the calling thread before it returns. Error: a sentence; the object is then of no
  // further use. Exchanges that every vhost has (amq.direct, ...) are made with the vhost.
  //
  // load: what the database has; what this version cannot use is left out with a warning.
  std::optional<std::string> load();
  // Messages on disk name queues up to this id, which a database that was put back from a copy may
  // not know: queues to come get others.
  std::optional<std::string> skip_queue_ids(StoredQueueId up_to);
  // A definitions file: users, permissions, policies and parameters replace those of the same name,
  // vhosts too but for limits that it does not name and for protection from deletion; exchanges,
  // queues and bindings that exist stay. All or nothing, but for what needs behaviour that does not
  // exist yet: it is left out with a warning.
  std::optional<std::string> import(const Definitions& definitions);
  // The vhost, user and permissions of a new broker; nothing when there is a vhost already.
  std::optional<std::string> create_defaults(const DefaultDefinitions& defaults);

  // Of a node in a cluster, after set_change_log(): it has what the others have, and what ended
  // with its earlier run is gone. False: there is no majority yet, and it is to be called again.
  bool catch_up();
  // After that, again and again: whether it knows where the queues of all nodes that run are.
  bool finds_all_queues();

  void start();
  void stop();  // finishes what was submitted

  // Any thread. `reply_to` invalid: nobody waits for the answer. The answers to one connection come
  // in the order of its commands. Events and the audit log name `actor`.
  void submit(ConnectionId reply_to, TopologyCommand command,
              std::shared_ptr<CommandChain> chain = nullptr, ActorPtr actor = broker_actor());
  // For those who are no connection: `then` is called on the topology thread, must not wait there,
  // and finds the change in every shard's inbox.
  using Then = std::function<void(TopologyAnswer)>;
  void submit(TopologyCommand command, Then then, ActorPtr actor = broker_actor());

  // Of the cluster's log of changes, that the definitions have. After load(), before start().
  std::uint64_t last_entry() const;
  // Only before start() and after stop(), and on the topology thread.
  const Catalog& catalog() const;

 private:
  class Thread;
  std::unique_ptr<Thread> thread_;
};

}  // namespace coney
