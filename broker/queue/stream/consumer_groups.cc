#include "broker/queue/stream/consumer_groups.h"

#include <algorithm>
#include <cassert>
#include <utility>

namespace coney {

// ---- members ----

bool ConsumerGroups::may_be_replaced(const StreamReader& reader, const LinkGrant& state) const {
  const auto group = groups_.find(reader.group);
  const auto is_later = [&state](const Member& each) {
    return each.holds && each.turn >= state.turn;
  };
  const std::optional<std::uint64_t> given = tracking_->find(Tracked::kTurn, reader.group);
  // A full table may have displaced the group.
  const bool was_passed_on = given ? *given > state.turn : tracking_->is_full(Tracked::kTurn);
  return state.holds_turn && (was_passed_on || (group != groups_.end() &&
                                                std::ranges::any_of(group->second, is_later)));
}

void ConsumerGroups::join(const ConsumerKey& key, const StreamReader& reader,
                          const LinkGrant& state) {
  assert(!reader.group.empty() && !names_.contains(key));
  Group& group = groups_[reader.group];
  const auto place = std::upper_bound(
      group.begin(), group.end(), reader.joined_at,
      [](std::uint64_t time, const Member& member) { return time < member.reader.joined_at; });
  last_turn_ = std::max(last_turn_, tracking_->find(Tracked::kTurn, reader.group).value_or(0));
  group.insert(place, {key, reader, last_turn_});
  names_.emplace(key, reader.group);
  report(key, state);
}

ConsumerGroups::Member* ConsumerGroups::find(const ConsumerKey& key) {
  const auto name = names_.find(key);
  if (name == names_.end()) return nullptr;
  return &*std::ranges::find(groups_.at(name->second), key, &Member::key);
}

void ConsumerGroups::leave(const ConsumerKey& key) {
  const auto name = names_.extract(key);
  if (!name) return;
  Group& group = groups_.at(name.mapped());
  std::erase_if(group, [&key](const Member& member) { return member.key == key; });
  if (!group.empty()) return void(changed_.insert(name.mapped()));
  groups_.erase(name.mapped());
  changed_.erase(name.mapped());
}

void ConsumerGroups::report(const ConsumerKey& key, const LinkGrant& state) {
  Member* const member = find(key);
  if (member == nullptr) return;
  changed_.insert(member->reader.group);
  member->is_silent = state.is_suspended;
  if (member->is_told && state.turn != member->turn) return;  // It has crossed the notice.
  member->turn = state.turn;
  member->holds = state.holds_turn;
  member->is_stopping = member->is_stopping && member->holds;
  last_turn_ = std::max(last_turn_, state.turn);
}

std::size_t ConsumerGroups::activate(const std::string& name) {
  const auto group = groups_.find(name);
  if (group == groups_.end()) return 0;
  for (Member& member : group->second) {
    if (std::exchange(member.is_stopping, false)) member.holds = false;
  }
  changed_.insert(name);
  return group->second.size();
}

std::vector<GroupMember> ConsumerGroups::members() const {
  std::vector<GroupMember> all;
  for (const auto& [name, group] : groups_) {
    for (const Member& each : group)
      all.push_back(
          {name, each.key, each.reader.partition, each.holds && !each.is_stopping, each.is_silent});
  }
  return all;
}

// ---- decisions ----

// The partitions of a super stream are dealt out to the members. Any other stream keeps the member
// that has begun last: an earlier one may return from a lost link, but has read less.
ConsumerGroups::Member& ConsumerGroups::choose(Group& group) {
  const bool are_all_silent = std::ranges::all_of(group, &Member::is_silent);
  std::vector<Member*> candidates;
  for (Member& member : group) {
    if (are_all_silent || !member.is_silent) candidates.push_back(&member);
  }
  if (const auto partition = group.front().reader.partition; partition && !are_all_silent)
    return *candidates[*partition % candidates.size()];
  const auto claim = [](const Member* member) {
    return member->holds && !member->is_stopping ? std::uint64_t{member->turn} + 1 : 0;
  };
  return **std::ranges::max_element(candidates, {}, claim);
}

LinkNoticeMail ConsumerGroups::tell(Member& member, LinkNotice::Kind kind) {
  member.turn = ++last_turn_;
  member.is_told = member.holds = true;
  member.is_stopping = kind == LinkNotice::Kind::kWaiting;
  return {member.key, {kind, member.turn}};
}

void ConsumerGroups::decide(Group& group, std::vector<LinkNoticeMail>& notices) {
  Member& chosen = choose(group);
  bool is_free = true;
  for (Member& member : group) {
    is_free = is_free && !member.holds;
    if (member.holds && !member.is_stopping && &member != &chosen)
      notices.push_back(tell(member, LinkNotice::Kind::kWaiting));
  }
  if (is_free) notices.push_back(tell(chosen, LinkNotice::Kind::kActive));
}

std::vector<LinkNoticeMail> ConsumerGroups::decide() {
  std::vector<LinkNoticeMail> notices;
  for (const std::string& name : std::exchange(changed_, {})) decide(groups_.at(name), notices);
  return notices;
}

std::optional<TrackOperation> ConsumerGroups::track_of(const LinkNoticeMail& mail) const {
  if (mail.notice.kind != LinkNotice::Kind::kActive) return std::nullopt;
  return TrackOperation{Tracked::kTurn, names_.at(mail.consumer), mail.notice.question};
}

bool ConsumerGroups::awaits(const LinkNoticeMail& mail) const {
  const auto name = names_.find(mail.consumer);
  if (name == names_.end()) return false;
  const auto member = std::ranges::find(groups_.at(name->second), mail.consumer, &Member::key);
  return member->joined_after < mail.notice.question;
}

}  // namespace coney
