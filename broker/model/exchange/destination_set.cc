#include "broker/model/exchange/destination_set.h"

#include <utility>

namespace coney {

void DestinationSet::add(DestinationIndex destination) {
  if (empty() || (single_uses_ > 0 && single_ == destination)) {
    single_ = destination;
    ++single_uses_;
    return;
  }
  if (!many_) {
    many_ = Shared<Many>::make();
    add_to_many(single_, std::exchange(single_uses_, 0));
  }
  add_to_many(destination, 1);
}

void DestinationSet::add_to_many(DestinationIndex destination, std::uint32_t uses) {
  auto& [members, positions] = many_.edit();
  if (std::size_t position = find(destination); position < members.size()) {
    members.edit(position).uses += uses;
    return;
  }
  members.push_back({destination, uses});
  if (members.size() < kIndexedFrom) return;
  if (positions.empty()) {
    for (std::uint32_t i = 0; i < members.size(); ++i) positions.edit(members[i].destination) = i;
  } else {
    positions.edit(destination) = static_cast<std::uint32_t>(members.size() - 1);
  }
}

bool DestinationSet::remove(DestinationIndex destination) {
  if (!many_) {
    if (single_uses_ == 0 || single_ != destination) return false;
    --single_uses_;
    return true;
  }
  auto& members = many_.edit().members;
  std::size_t position = find(destination);
  if (position == members.size()) return false;
  if (--members.edit(position).uses == 0) erase_member(position);
  return true;
}

void DestinationSet::erase_member(std::size_t position) {
  auto& [members, positions] = many_.edit();
  positions.erase(members[position].destination);
  if (position + 1 < members.size()) {
    const Member last = members.back();
    members.edit(position) = last;
    if (!positions.empty()) {
      positions.edit(last.destination) = static_cast<std::uint32_t>(position);
    }
  }
  members.pop_back();
  if (members.size() < kIndexedFrom) positions = {};
  if (members.size() == 1) {
    single_ = members[0].destination;
    single_uses_ = members[0].uses;
    many_ = {};
  }
}

std::size_t DestinationSet::find(DestinationIndex destination) const {
  const auto& members = many_->members;
  if (!many_->positions.empty()) {
    const std::uint32_t* found = many_->positions.find(destination);
    return found ? *found : members.size();
  }
  std::size_t position = 0;
  while (position != members.size() && members[position].destination != destination) ++position;
  return position;
}

void DestinationSet::append_to(std::vector<DestinationIndex>& out) const {
  if (many_) {
    many_->members.for_each([&out](const Member& member) { out.push_back(member.destination); });
  } else if (single_uses_ > 0) {
    out.push_back(single_);
  }
}

}  // namespace coney
