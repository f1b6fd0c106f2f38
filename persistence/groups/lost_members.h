#pragma once
// Lets a group continue with its remaining members after it has permanently lost a majority. Pure.

#include <functional>
#include <vector>

#include "persistence/groups/group_recovery.h"

namespace coney {

// Removes the lost members from the initial state of `self`, so that the remaining voters decide
// alone. If no voter remains, `self` becomes the only member. Returns false if no member was lost.
bool forget_members(GroupStart& start, MemberId self, const std::function<bool(MemberId)>& is_lost);

// Returns records from which GroupRecovery rebuilds `start`.
std::vector<GroupRecord> records_of(const GroupStart& start);

}  // namespace coney
