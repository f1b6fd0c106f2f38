#pragma once
// Class tx (spec 1.9) of one channel. What the client publishes and settles waits in Uncommitted;
// tx.commit carries it out and is answered once it is on disk, all of it or nothing, and replicated
// queues have their part for certain. Errors go to the client. Lives in its Channel; used on the
// connection's shard only.

#include <vector>

#include "amqp/methods.h"
#include "broker/channel/channel_client.h"
#include "broker/channel/publisher.h"
#include "broker/channel/settlements.h"
#include "broker/channel/unacked_window.h"
#include "broker/channel/uncommitted.h"

namespace coney {

class Transaction {
 public:
  // All of which outlive it.
  Transaction(ChannelClient& client, Uncommitted& uncommitted, UnackedWindow& unacked,
              Publisher& publisher, Settlements& settlements)
      : client_(client),
        uncommitted_(uncommitted),
        unacked_(unacked),
        publisher_(publisher),
        settlements_(settlements) {}

  void on(const amqp::TxSelect&);
  void on(const amqp::TxCommit&);
  void on(const amqp::TxRollback&);
  // Queues have answered.
  void go_on();
  // Closes the connection when a commit has waited too long for a majority or for the disk.
  void enforce_deadline(TickCount now);
  // What it has settled is unacknowledged again, what it has published is dropped.
  void roll_back();

 private:
  bool check_selected();
  std::vector<ShardId> other_shards(const Uncommitted& work);
  bool removes_lost_message();
  void announce_removals(const Uncommitted& work);
  void go_on_if(bool is_stored);
  void carry_out(Uncommitted& work);

  ChannelClient& client_;
  Uncommitted& uncommitted_;
  UnackedWindow& unacked_;
  Publisher& publisher_;
  Settlements& settlements_;
  std::uint32_t begun_ = 0, stored_ = 0;  // commits without an answer, and those on disk
  TickCount begun_at_ = 0;                // Of the first commit without an answer.
  std::size_t unflushed_ = 0;  // Queues that have not said that their settlements are committed.
  bool has_lost_message_ = false;  // A queue has ignored a settlement.
};

}  // namespace coney
