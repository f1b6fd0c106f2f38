#include "broker/replication/pending_flushes.h"

#include <cassert>
#include <utility>

namespace coney {

void PendingFlushes::add(Sequence call, std::span<const QueuePosition> positions) {
  assert(!positions.empty());
  Flush& flush = flushes_.emplace_back(Flush{.outcome = {.call = call}, .is_settled = {}});
  for (const QueuePosition position : positions) flush.is_settled.emplace(position, false);
  flush.unsettled = flush.is_settled.size();
}

void PendingFlushes::settled(PositionRange run, Settlement how, std::uint64_t settlement) {
  for (Flush& flush : flushes_) {
    if (flush.unsettled == 0) continue;
    const auto end = flush.is_settled.upper_bound(run.last);
    for (auto each = flush.is_settled.lower_bound(run.first); each != end; ++each) {
      if (std::exchange(each->second, true)) continue;
      if (!removes(how)) flush.outcome.is_whole = false;
      --flush.unsettled;
      flush.last_settlement = settlement;
    }
  }
}

void PendingFlushes::lost(QueuePosition position) {
  for (Flush& flush : flushes_) {
    if (flush.is_settled.contains(position)) flush.outcome.is_whole = false;
  }
}

std::vector<PendingFlushes::Outcome> PendingFlushes::take_finished(std::uint64_t committed) {
  const auto is_finished = [committed](const Flush& flush) {
    return !flush.outcome.is_whole || (flush.unsettled == 0 && flush.last_settlement <= committed);
  };
  std::vector<Outcome> finished;
  for (const Flush& flush : flushes_) {
    if (is_finished(flush)) finished.push_back(flush.outcome);
  }
  std::erase_if(flushes_, is_finished);
  return finished;
}

}  // namespace coney
