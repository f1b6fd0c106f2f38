#include "broker/cluster/restore_guard.h"

#include <algorithm>
#include <cassert>

#include "broker/base/log/log.h"
#include "persistence/fields.h"

namespace coney {

void RestoreGuard::connected(NodeNumber node, MemberId member) {
  peers_[node] = {.member = member};
  send(node, Kind::kKnows, store_.mark_of(member));
  if (is_outdated_) send(node, Kind::kOutdated);
}

bool RestoreGuard::trusts(NodeNumber node) const {
  const auto found = peers_.find(node);
  if (found == peers_.end() || is_outdated()) return false;
  const Peer& peer = found->second;
  return !peer.knows_more && (!peer.has_asked || peer.has_answered || peer.was_outdated);
}

void RestoreGuard::send(NodeNumber to, Kind kind, const DiskMark& mark) {
  std::string message;
  FieldWriter fields(message);
  fields(kind);
  fields(mark.incarnation);
  fields(mark.count);
  send_(to, message);
}

void RestoreGuard::receive(NodeNumber node, std::string_view message, Time now) {
  Kind kind{};
  DiskMark mark;
  FieldReader fields(message);
  fields(kind);
  fields(mark.incarnation);
  fields(mark.count);
  const auto found = peers_.find(node);
  if (!fields.ok() || found == peers_.end()) return;
  Peer& peer = found->second;
  switch (kind) {
    case Kind::kKnows:
      return check(node, mark, now);
    case Kind::kMark:
      // The first mark of an incarnation is synced at once, in case the whole cluster stops now.
      if (store_.mark_of(peer.member).incarnation != mark.incarnation) marks_at_ = now;
      store_.note_mark(peer.member, mark);
      peer.has_answered = true;
      return;
    case Kind::kOutdated:
      peer.was_outdated = true;
      return;
    case Kind::kForked:
      log::warning(log::Category::kDefault,
                   "the other nodes were restored from older backups and have continued; "
                   "definitions and replicated messages that only this node has are discarded");
      must_rejoin_ = true;
      return;
  }
}

void RestoreGuard::check(NodeNumber node, const DiskMark& known, Time now) {
  Peer& peer = peers_.at(node);
  peer.has_asked = true;
  peer.knows_more = !store_.has_passed(known);
  if (!peer.knows_more) {
    if (!is_outdated()) send(node, Kind::kMark, store_.own_mark());
    return;
  }
  if (caught_up_at_ && now >= *caught_up_at_ + kEstablishedAfter) return send(node, Kind::kForked);
  if (is_outdated_) return;
  is_outdated_ = true;
  ticked_at_ = now;
  waited_ = {};
  log::warning(log::Category::kDefault,
               "this node's data directory is older than what the cluster knows of it; it was "
               "probably restored from a backup");
  for (const auto& [other, state] : peers_) send(other, Kind::kOutdated);
}

void RestoreGuard::heard_leader(Time now) {
  constexpr std::chrono::seconds kLongestGap{1};
  if (!is_outdated_) return;
  waited_ = {};
  if (now - std::exchange(leader_heard_at_, now) > kLongestGap) leader_since_ = now;
  if (now - leader_since_ >= kLeaderProvenAfter) must_rejoin_ = true;
}

// Time says nothing about the other nodes while this one is paused, or cut off from a majority.
bool RestoreGuard::has_waited_for_leader(Time now) {
  constexpr Time::duration kLongestStep = std::chrono::seconds(1);
  const Time::duration step = std::min(now - std::exchange(ticked_at_, now), kLongestStep);
  if (2 * (1 + peers_.size()) > store_.nodes().size()) waited_ += step;
  return waited_ >= kGoOnAfter;
}

void RestoreGuard::tick(Time now) {
  if (is_outdated_ && !must_rejoin() && has_waited_for_leader(now)) go_on();
  if (now < marks_at_ || peers_.empty() || is_outdated()) return;
  marks_at_ = now + kMarkEvery;
  if (!store_.advance_mark()) return;  // The others keep the last mark, which is still true.
  for (const auto& [node, peer] : peers_) {
    if (peer.has_asked && !peer.knows_more) send(node, Kind::kMark, store_.own_mark());
  }
}

// A node that remembers more would contradict the entries that the restored nodes are about to
// commit. It has to rejoin, unless there is no majority without it.
void RestoreGuard::go_on() {
  assert(is_outdated() && !must_rejoin());
  log::warning(log::Category::kDefault,
               "no majority of the nodes has current data, so this node continues from its older "
               "backup; messages and changes confirmed after the backup may be lost");
  const auto is_ahead = [](const auto& each) {
    return each.second.knows_more && !each.second.was_outdated;
  };
  const auto ahead = static_cast<std::size_t>(std::ranges::count_if(peers_, is_ahead));
  const bool does_without = 2 * (1 + peers_.size() - ahead) > store_.nodes().size();
  is_outdated_ = false;
  for (auto& each : peers_) {
    auto& [node, peer] = each;
    if (does_without && is_ahead(each)) {
      send(node, Kind::kForked);
    } else if (peer.has_asked) {
      peer.knows_more = false;
      send(node, Kind::kMark, store_.own_mark());
    }
  }
}

}  // namespace coney
