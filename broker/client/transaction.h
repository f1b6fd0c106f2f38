#pragma once
// The transactions of one channel. What the client publishes and settles waits in Uncommitted. A
// commit carries it out, all of it or nothing, and is answered once it is on disk and replicated
// queues have their part for certain. Errors go to the client. Lives in its ClientChannel, and is
// used only on the connection's shard.

#include <vector>

#include "broker/client/client_scope.h"
#include "broker/client/router.h"
#include "broker/client/settlements.h"
#include "broker/client/unacked_window.h"
#include "broker/client/uncommitted.h"

namespace coney {

class Transaction {
 public:
  // All of which outlive it.
  Transaction(ClientScope& client, Uncommitted& uncommitted, UnackedWindow& unacked, Router& router,
              Settlements& settlements)
      : client_(client),
        uncommitted_(uncommitted),
        unacked_(unacked),
        router_(router),
        settlements_(settlements) {}

  // Makes the channel transactional. Returns false if that has failed.
  bool select();
  // `then` is called unless the commit fails. Commits are answered in order.
  void commit(std::function<void()> then);
  // Returns false if that has failed.
  bool roll_back();
  // Queues have answered.
  void go_on();
  // Closes the connection when a commit has waited too long for a majority or for the disk.
  void enforce_deadline(TickCount now);
  // What it has settled is unacknowledged again, what it has published is dropped.
  void forget_work();

 private:
  bool check_selected();
  std::vector<ShardId> other_shards(const Uncommitted& work);
  bool removes_lost_message();
  void announce_removals(const Uncommitted& work);
  void go_on_if(bool is_stored);
  void carry_out(Uncommitted& work);

  ClientScope& client_;
  Uncommitted& uncommitted_;
  UnackedWindow& unacked_;
  Router& router_;
  Settlements& settlements_;
  std::vector<std::function<void()>> begun_;  // The commits without an answer.
  std::uint32_t stored_ = 0;                  // So many of them are on disk.
  amqp::MethodId commit_request_;             // Errors of these commits are about it.
  TickCount begun_at_ = 0;                    // Of the first commit without an answer.
  std::size_t unflushed_ = 0;  // Queues that have not said that their settlements are committed.
  bool has_lost_message_ = false;  // A queue has ignored a settlement.
};

}  // namespace coney
