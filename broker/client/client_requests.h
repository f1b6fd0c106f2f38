#pragma once
// The requests that a connection has made to queues, the topology, the disk, timers and login
// backends. Its parsing stops until the answer is there and `then` has run, but see
// awaited_answers.h for slow queues. Used on the connection's shard.
//
// Topology commands share their commits. While some are in flight, a client's request that ends in
// a further command is handled. Any other request, and one that would fail or be answered from the
// catalog, is put off: the connection handles it again when all commands have been answered.

#include <chrono>
#include <functional>
#include <list>
#include <memory>
#include <vector>

#include "broker/access/login/logins.h"
#include "broker/access/rules/permitted_command.h"
#include "broker/client/awaited_answers.h"
#include "broker/model/message/direct_reply.h"
#include "broker/queue/interfaces/queue_client.h"
#include "broker/topology/topology.h"

namespace coney {

class ClientConnection;

class ClientRequests {
 public:
  using QueueThen = AwaitedAnswers::Then;
  using TopologyThen = std::function<void(TopologyAnswer&)>;
  struct Asker {
    ChannelNumber channel = 0;
    std::chrono::steady_clock::time_point waits_since;  // The client's request arrived then.
    // If the queue is slow, only this channel needs to wait for the answer.
    bool may_be_suspended = false;
  };

  explicit ClientRequests(ClientConnection& connection) : connection_(connection) {}

  // ---- requests ----
  // If the queue lives on this shard, `then` may run before this returns.
  void ask(const Asker& asker, QueueId queue, QueueCall call, QueueThen then);
  // The same for an answer that is on its way already.
  void await_answer(QueueId queue, QueueThen then) { awaited_.add({queue, std::move(then)}); }
  void ask_direct_reply(const DirectReplyAddress& address, std::function<void(bool)> then);
  void pause(std::chrono::milliseconds time, std::function<void()> then);
  // The same, but only this channel waits. Channel 0 stands for the whole connection.
  void pause_channel(ChannelNumber channel, std::chrono::milliseconds time,
                     std::function<void()> then);
  // For questions to a login backend.
  Suspend suspension();
  // The answer is whether the transaction is on disk.
  void await_commit(TxId id, bool logged, std::vector<ShardId> others,
                    std::function<void(bool)> then);
  // With a chain, further commands may be sent before the answer.
  void ask_topology(PermittedCommand command, std::shared_ptr<CommandChain> chain,
                    TopologyThen then);

  // ---- client's requests beside commands in flight ----
  bool has_commands() const { return !commands_.empty(); }
  // Calls `handle` if `may_join` is true. The handler must end in ask_topology(), an error or
  // put_off(). Returns false if the client's request was put off. REQUIRES: has_commands().
  template <typename Handle>
  bool join_commands(bool may_join, Handle&& handle) {
    is_joining_ = true;
    may_join ? handle() : void(put_off());
    is_joining_ = false;
    return !is_put_off_;
  }
  // For a request that can never join. If commands are in flight, this stops the parsing until
  // they are answered, and returns true.
  bool waits_for_commands() {
    if (!has_commands()) return false;
    is_put_off_ = true;
    return true;
  }
  // The same for a protocol that handles one request at a time, and so also waits for slow queues.
  bool waits_for_earlier_requests() {
    if (waits_for_commands()) return true;
    if (!awaited_.has_suspended()) return false;
    awaited_.block_until_tick();
    return true;
  }
  bool is_joining() const { return is_joining_; }
  // Within join_commands(), puts the client's request off and returns true.
  bool put_off() {
    is_put_off_ = is_put_off_ || is_joining_;
    return is_joining_;
  }

  // ---- for the connection ----
  bool empty() const { return awaited_.empty() && commands_.empty() && !commit_then_; }
  bool awaits_answer() const { return awaited_.blocks_connection() || commit_then_; }
  bool stops_parsing() const {
    return awaits_answer() || (has_commands() && (is_put_off_ || commands_.size() >= kMaxCommands));
  }
  // Parsing goes on only when there is room for many commands.
  bool has_many_commands() const { return commands_.size() > kMaxCommands / 2; }
  AwaitedAnswers& awaited() { return awaited_; }

  // Returns false if nobody waits for the answer any more.
  bool take(QueueAnswerMail& mail);
  void take(TopologyAnswer& answer);
  void take_commit(bool durable);
  // Suspends the channels whose queues are slow, and returns whether there were any.
  bool suspend_slow_channels();
  void forget_all();

 private:
  static constexpr std::size_t kMaxCommands = 1024;

  void take_early_answers();
  void answer_command(TopologyAnswer& answer);

  ClientConnection& connection_;
  AwaitedAnswers awaited_;
  std::function<void(bool)> commit_then_;
  // The commands are answered in order. If an answer leads to a request to a queue, that request is
  // finished, or its channel is suspended, before the next answer is looked at.
  std::list<TopologyThen> commands_;
  std::list<TopologyAnswer> early_answers_;
  bool is_joining_ = false;
  bool is_put_off_ = false;  // Nothing more joins the commands.
};

}  // namespace coney
