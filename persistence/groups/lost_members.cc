#include "persistence/groups/lost_members.h"

#include <algorithm>

namespace coney {
namespace {

bool forget(Members& members, MemberId self, const std::function<bool(MemberId)>& is_lost) {
  const auto lost =
      std::erase_if(members, [&is_lost](const Member& member) { return is_lost(member.id); });
  if (lost == 0) return false;
  if (std::ranges::none_of(members, &Member::votes)) members = {{self, true}};
  return true;
}

}  // namespace

bool forget_members(GroupStart& start, MemberId self,
                    const std::function<bool(MemberId)>& is_lost) {
  bool found = forget(start.snapshot.members, self, is_lost);
  for (RaftEntry& entry : start.entries) {
    if (entry.kind != RaftEntry::Kind::kMembers) continue;
    Members members = decode_members(*entry.payload).value_or(Members{});
    if (!forget(members, self, is_lost)) continue;
    entry.payload = encode_members(members);
    found = true;
  }
  return found;
}

std::vector<GroupRecord> records_of(const GroupStart& start) {
  std::vector<GroupRecord> records;
  RaftIndex index = start.snapshot.index;
  if (index != 0) records.emplace_back(SnapshotRecord{start.snapshot});
  for (const RaftEntry& entry : start.entries) {
    records.emplace_back(EntryRecord{++index, start.commit, entry});
  }
  records.emplace_back(VoteRecord{start.term, start.vote});
  return records;
}

}  // namespace coney
