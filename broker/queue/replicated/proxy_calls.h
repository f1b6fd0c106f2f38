#pragma once
// The calls and browses that a proxy has sent to the leader. The session repeats them to the next
// leader; here they are matched with their answers, or time out. Used on the queue's shard.

#include <cstdint>
#include <optional>

#include "broker/queue/interfaces/pending_calls.h"
#include "broker/queue/replicated/proxy_consumers.h"
#include "broker/replication/leader_session.h"

namespace coney {

class ProxyCalls {
 public:
  ProxyCalls(Queue& proxy, LeaderSession& session, ProxyConsumers& consumers)
      : proxy_(proxy), session_(session), consumers_(consumers), pending_(proxy.host()) {}

  // As Queue::call() and Queue::browse().
  std::optional<QueueAnswer> call(const QueueCall& call, QueueCaller caller);
  void browse(const BrowseCall& call, BrowseThen then);

  void answered(Sequence number, const Payload& payload);
  void flushed(Sequence number, bool is_whole);
  // Answers the calls whose deadlines have passed.
  void on_time();
  // The leader or the link to it is gone, so no late answer can arrive.
  void forget_timed_out() { pending_.forget_timed_out(); }
  // The queue is deleted.
  void fail_all() { pending_.fail_all({.gone = true}); }

 private:
  struct Effects {
    ProxyConsumer subscribes = 0;
    ProxyConsumer cancels = 0;
    bool deletes = false;
    bool keeps = false;           // The message in the answer is to be settled.
    bool follows_cancel = false;  // The call's answer stands for that of the cancel.
  };
  using Call = PendingCalls<Effects>::Call;

  Payload encode(const QueueCall& call, const QueueCaller& caller, Effects& effects);
  void add(Sequence number, Requester requester, std::optional<std::uint64_t> patience,
           const Effects& effects);
  void await_answer(const QueueCall& call, Sequence number, QueueCaller caller,
                    const Effects& effects);
  bool may_end_queue(const Effects& effects) const;
  void wake_for_deadline();
  bool give_up(Sequence number, const Effects& effects);

  Queue& proxy_;
  LeaderSession& session_;
  ProxyConsumers& consumers_;
  PendingCalls<Effects> pending_;
  std::uint64_t wakes_at_ = UINT64_MAX;  // Milliseconds of QueueHost::uptime().
};

}  // namespace coney
