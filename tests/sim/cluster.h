#pragma once
// The nodes of a trial and the group on them: who is to be a member, and what goes between.

#include <array>
#include <functional>
#include <vector>

#include "tests/sim/node.h"

namespace coney::sim {

class Cluster {
 public:
  // The group begins on nodes 1 to `members`.
  Cluster(World& world, int members, const Node::MakeMachine& make);

  Node& node(int number) { return nodes_[static_cast<std::size_t>(number - 1)]; }
  // The one that leads the highest term, or null.
  Node* leader();

  // Whoever leads takes a step towards the wanted members when it can; says whether it did.
  bool change_members();
  void add(int node);
  void remove(int node);
  // The node has lost its disk: what was there is no member any more, another comes in its place.
  void replace(int node);
  bool settled() const { return settled_; }  // the members are those that are wanted
  // A disk was lost, and whoever comes in its place does not vote yet.
  bool is_replacing() const { return !settled_ && replacing_; }
  int wanted_count() const { return static_cast<int>(wanted_.size()); }
  bool is_wanted(int node);

  // Members that have their old ids on empty disks: what R7 forbids.
  void reuse_ids() { reuses_ids_ = true; }

 private:
  void deliver(int from, const RaftMessage& message);
  int node_of(MemberId member);

  World& world_;
  std::vector<Node> nodes_;
  std::vector<MemberId> wanted_;
  std::uint64_t members_ever_ = 0;
  bool settled_ = true;
  bool replacing_ = false;
  bool reuses_ids_ = false;
};

}  // namespace coney::sim
