#include "tests/sim/history.h"

#include "tests/sim/trace.h"

namespace coney::sim {

void History::leads(RaftTerm term, MemberId member) {
  const MemberId first = leaders_.try_emplace(term, member).first->second;
  if (first != member)
    throw Violation(fmt::format("members {} and {} both lead term {}", static_cast<int>(first),
                                static_cast<int>(member), term));
}

void History::holds_lease(RaftTerm term) const {
  if (leaders_.upper_bound(term) == leaders_.end()) return;
  throw Violation(fmt::format("the leader of term {} does not know of its successor", term));
}

void History::committed(RaftIndex index, const RaftEntry& entry) {
  if (entries_.size() < index) entries_.resize(index);
  RaftEntry& known = entries_[index - 1];
  if (known.term == 0) known = entry;
  if (known.term != entry.term || known.kind != entry.kind ||
      (entry.payload && *known.payload != *entry.payload))
    throw Violation(fmt::format("entry {} was committed in term {} and replaced in term {}", index,
                                known.term, entry.term));
}

}  // namespace coney::sim
