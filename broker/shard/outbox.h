#pragma once
// The mail that a shard has posted in its current turn, for the shards of this node and of other
// nodes. Confirms and credit for publishers are gathered here, so that one mail covers many
// messages. Used on the shard's thread.

#include <algorithm>
#include <cstdint>
#include <memory>
#include <optional>
#include <utility>
#include <vector>

#include "broker/shard/mail.h"
#include "broker/shard/peer.h"
#include "broker/shard/server_context.h"
#include "broker/shard/shard.h"
#include "broker/shard/shard_connections.h"

namespace coney {

class Outbox {
 public:
  // An empty vector of mail keeps memory for at most this many mails.
  static constexpr std::size_t kKeptCapacity = std::size_t{16} * 1024;

  Outbox(Shard& shard, const ShardConnections& connections)
      : shard_(shard), connections_(connections) {}

  // See Shard::post(). The gathered confirms go first, so that a client gets its confirms before
  // the answers to what it sent later.
  void post(ShardId to, Mail&& mail);
  // Like post(), for a PublishMail or a DeliverMail, which may pass the gathered confirms.
  template <typename Kind>
  void post_in_place(ShardId to, Kind&& mail);
  // Joins the confirm to the previous confirm if their messages are consecutive.
  void post_confirm(const ConfirmMail& confirm) {
    if (confirms_ && confirms_->join(confirm)) return;
    end_confirms();
    confirms_ = confirm;
  }
  // A publisher's mails lie next to each other, so one credit covers them.
  void add_credit(ConnectionId publisher, std::uint64_t bytes, Pace pace) {
    if (credits_.empty() || credits_.back().publisher != publisher) credits_.push_back({publisher});
    credits_.back().bytes += bytes;
    credits_.back().pace = std::max(credits_.back().pace, pace);
  }
  // Posts the gathered confirms, and then the gathered credit.
  void return_credit();

  // Calls deliver(index, batch) for each shard of this node that has mail, which must empty the
  // batch. Then sends the mail for other nodes.
  template <typename Deliver>
  void send(Deliver deliver);

  bool exists(ShardId shard) const;  // See Shard::exists().
  // REQUIRES: the node is in a cluster.
  Peer& peer(NodeNumber node);
  // Is called every QueueHost::kTickInterval.
  void tick();

 private:
  void end_confirms() {
    if (const auto run = std::exchange(confirms_, std::nullopt))
      post(connections_.way_to(run->first.connection), *run);
  }

  Shard& shard_;
  const ShardConnections& connections_;
  std::vector<std::vector<Mail>> outgoing_;   // By the index of the shard.
  std::vector<std::unique_ptr<Peer>> peers_;  // By NodeNumber. They are made on first use.
  std::vector<PublishCreditMail> credits_;
  std::optional<ConfirmMail> confirms_;
};

template <typename Kind>
void Outbox::post_in_place(ShardId to, Kind&& mail) {
  shard_.check_thread();
  const auto node = static_cast<std::size_t>(node_of(to));
  if (node == 0 && index_of(to) < outgoing_.size()) {
    outgoing_[index_of(to)].emplace_back(std::forward<Kind>(mail));
  } else if (node != 0 && node < peers_.size()) {
    peers_[node]->post(to, std::forward<Kind>(mail));
  } else {
    post(to, std::forward<Kind>(mail));
  }
}

template <typename Deliver>
void Outbox::send(Deliver deliver) {
  const std::size_t count = std::min(outgoing_.size(), shard_.server().shards.size());
  for (std::size_t n = 0; n != count; ++n) {
    if (outgoing_[n].empty()) continue;
    deliver(n, outgoing_[n]);
    if (outgoing_[n].capacity() > kKeptCapacity) std::vector<Mail>().swap(outgoing_[n]);
  }
  for (const auto& peer : peers_) peer->end_turn();
}

}  // namespace coney
