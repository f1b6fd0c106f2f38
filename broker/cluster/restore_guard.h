#pragma once
// Detects that this node's disk was restored from a backup, before the node votes or confirms
// anything without remembering its earlier promises.
//
// Each node writes a mark to its disk every two seconds and sends the mark to the other nodes. On a
// new link, each side reports the latest mark that it knows from the other side. A node whose disk
// has not passed that mark is outdated, and stays out of the metadata group. If the other nodes
// have a leader without it, the node rejoins as a new member. If they elect no leader, most disks
// were restored, and the node continues with its data.
// Used by the topology thread, except for must_rejoin().

#include <atomic>
#include <chrono>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <utility>

#include "persistence/groups/member_store.h"

namespace coney {

class RestoreGuard {
 public:
  using Time = std::chrono::steady_clock::time_point;
  // The message is for receive() on that node.
  using Send = std::function<void(NodeNumber, const std::string&)>;

  static constexpr std::chrono::seconds kMarkEvery{2};
  // A leader that is heard for this long has a majority without the outdated node.
  static constexpr std::chrono::milliseconds kLeaderProvenAfter{3500};
  static constexpr std::chrono::seconds kGoOnAfter{20};
  // A node that has served for this long shares a new history with the other nodes.
  static constexpr std::chrono::seconds kEstablishedAfter{5};

  RestoreGuard(MemberStore& store, Send send) : store_(store), send_(std::move(send)) {}

  // Before anything else is sent on the link.
  void connected(NodeNumber node, MemberId member);
  void disconnected(NodeNumber node) { peers_.erase(node); }
  void receive(NodeNumber node, std::string_view message, Time now);
  // A node has sent a message that only a leader sends.
  void heard_leader(Time now);
  // This node has committed the first entry of this incarnation.
  void caught_up(Time now) { caught_up_at_ = caught_up_at_.value_or(now); }
  void tick(Time now);
  // The Raft group has found that this node's log contradicts the leader's.
  void contradicted() { must_rejoin_ = true; }

  bool is_outdated() const { return is_outdated_ || must_rejoin(); }
  // Raft messages may be exchanged with the node.
  bool trusts(NodeNumber node) const;
  bool must_rejoin() const { return must_rejoin_.load(); }

 private:
  enum class Kind : std::uint8_t {
    kKnows = 1,  // The receiver's latest mark that the sender knows. Nodes of 0.2.0 send none.
    kMark,       // The sender has passed the mark in kKnows, and this is its latest mark.
    kOutdated,
    kForked,  // The cluster has continued without the entries that only the receiver has.
  };
  struct Peer {
    MemberId member{};
    bool has_asked = false;     // It has sent kKnows.
    bool has_answered = false;  // It has sent kMark.
    bool knows_more = false;    // It knows a mark that this disk has not passed.
    bool was_outdated = false;  // It was restored too, even if it has continued since.
  };

  void send(NodeNumber to, Kind kind, const DiskMark& mark = {});
  void check(NodeNumber node, const DiskMark& known, Time now);
  bool has_waited_for_leader(Time now);
  void go_on();

  MemberStore& store_;
  const Send send_;
  std::map<NodeNumber, Peer> peers_;
  Time marks_at_{};
  std::optional<Time> caught_up_at_;
  bool is_outdated_ = false;
  Time ticked_at_{};
  Time::duration waited_{};  // While outdated: in touch with a majority that has no leader.
  Time leader_since_{}, leader_heard_at_{};
  std::atomic<bool> must_rejoin_{false};
};

}  // namespace coney
