#include "tests/sim/cluster.h"

#include <algorithm>

namespace coney::sim {

Cluster::Cluster(World& world, int members, const Node::MakeMachine& make) : world_(world) {
  nodes_.reserve(kNodes);
  const auto send = [this](int from, const RaftMessage& message) { deliver(from, message); };
  for (int number = 1; number <= kNodes; ++number) nodes_.emplace_back(world, number, send, make);
  Members first_members;
  for (int number = 1; number <= members; ++number) {
    wanted_.push_back(MemberId{++members_ever_});
    first_members.push_back({wanted_.back(), true});
  }
  for (int number = 1; number <= members; ++number)
    node(number).join(wanted_[static_cast<std::size_t>(number - 1)],
                      bootstrap_group(first_members));
}

Node* Cluster::leader() {
  Node* found = nullptr;
  for (Node& one : nodes_)
    if (one.up() && one.group()->leads() &&
        (!found || found->group()->term() < one.group()->term()))
      found = &one;
  return found;
}

int Cluster::node_of(MemberId member) {
  for (int number = 1; number <= kNodes; ++number)
    if (node(number).member() == member) return number;
  return 0;
}

namespace {

std::string told(const RaftMessage& message) {
  constexpr std::string_view kNames[] = {
      "", "entries", "entries' answer", "vote request", "vote answer", "state", "elect now"};
  std::string text = fmt::format("{} in term {}: {}^{}", kNames[message.kind], message.term,
                                 message.index, message.index_term);
  if (message.kind == kEngineAppend)
    text += fmt::format(" and {} more, commit {}", message.entries, message.commit);
  if (message.rejected != 0) text += fmt::format(", {} rejected", message.rejected);
  if (message.pre_vote) text += ", only asked";
  if (message.granted) text += ", granted";
  return text;
}

}  // namespace

void Cluster::deliver(int from, const RaftMessage& message) {
  const int to = node_of(message.to);
  if (to == 0) return;
  if (world_.trace.messages()) world_.trace.say(from, "to node{}: {}", to, told(message));
  world_.network.send(from, to, [this, to, message] {
    if (node(to).member() == message.to) node(to).receive(message);
  });
}

bool Cluster::change_members() {
  Node* const leader = this->leader();
  if (settled_ || !leader) return false;
  const auto step = leader->group()->change_members(wanted_, world_.now());
  if (step == RaftGroup::Step::kDone) {
    settled_ = true;
    replacing_ = false;
    for (Node& one : nodes_)
      if (one.member() != MemberId{} && std::ranges::count(wanted_, one.member()) == 0) one.leave();
  }
  if (leader->up()) leader->finish_turn();
  return step == RaftGroup::Step::kTaken;
}

bool Cluster::is_wanted(int number) {
  return std::ranges::count(wanted_, node(number).member()) != 0;
}

void Cluster::add(int number) {
  wanted_.push_back(MemberId{++members_ever_});
  settled_ = false;
  world_.trace.say(number, "is to be member {}", members_ever_);
  node(number).join(wanted_.back(), {});
}

void Cluster::remove(int number) {
  std::erase(wanted_, node(number).member());
  settled_ = false;
  world_.trace.say(number, "is to be no member any more");
}

void Cluster::replace(int number) {
  const MemberId old = node(number).member();
  node(number).crash("loses its disk");
  if (reuses_ids_) return node(number).join(old, {});
  std::erase(wanted_, old);
  node(number).leave();
  add(number);
  replacing_ = true;
}

}  // namespace coney::sim
