#include "broker/queue/replicated/chunk_repairs.h"

#include <algorithm>
#include <cassert>
#include <utility>

#include "broker/queue/replicated/slice_operations.h"

namespace coney {
namespace {

// The pause between requests grows, so that repeated answers cannot jam a slow link.
constexpr Milliseconds kFirstPause = 1000, kLongestPause = 8000;

}  // namespace

bool ChunkRepairs::Repair::is_whole() const {
  return has_every_position() || std::ranges::any_of(sources, [this](const auto& each) {
           return each.second.next > positions.last && each.second.is_whole;
         });
}

bool ChunkRepairs::Repair::has_heard_all() const {
  return std::ranges::all_of(
      sources, [this](const auto& each) { return each.second.next > positions.last; });
}

void ChunkRepairs::begin(PositionRange positions, bool waits, MessageRemoval removal,
                         const std::set<NodeNumber>& nodes, Milliseconds now, Then then) {
  assert(links_ && level_of(positions.first) == level_of(positions.last));
  repairs_.push_back({positions, waits, removal, std::move(then), kFirstPause, now + kFirstPause});
  set_sources(repairs_.back(), nodes);
  for (const NodeNumber node : nodes) ask(repairs_.back(), node);
}

void ChunkRepairs::set_sources(Repair& repair, const std::set<NodeNumber>& nodes) {
  std::erase_if(repair.sources, [&nodes](const auto& each) { return !nodes.contains(each.first); });
  for (const NodeNumber node : nodes)
    repair.sources.try_emplace(node, Source{repair.positions.first});
}

void ChunkRepairs::ask(const Repair& repair, NodeNumber node) {
  const RepairRequest request{repair.sources.at(node).next, repair.positions.last};
  if (request.first <= request.last) links_->send(node, queue_, request);
}

// If a replica with whole chunks has no messages, they may be settled. The repair then ends only in
// on_time(), when this replica has learned that too, and does not report them as lost. The same
// holds after a crash of all replicas, each of which may have deleted some files without having
// logged the commit.
void ChunkRepairs::receive(NodeNumber from, const RepairPart& part, bool is_current) {
  const auto at = std::ranges::find_if(repairs_, [&](const Repair& repair) {
    const auto source = repair.sources.find(from);
    return source != repair.sources.end() && source->second.next == part.request.first &&
           repair.positions.last == part.request.last;
  });
  if (at == repairs_.end() || part.next <= part.request.first) return;
  Source& source = at->sources.at(from);
  source = {part.next, source.is_whole && part.is_whole};
  if (part.messages) take(*at, part.messages);
  const bool may_be_settled = at->removal == MessageRemoval::kByEntries &&
                              (at->is_whole() ? at->messages.empty() : !is_current);
  if (at->has_every_position() || (at->has_heard_all() && !may_be_settled)) return finish(at);
  ask(*at, from);
}

void ChunkRepairs::take(Repair& repair, const Payload& messages) {
  OperationReader reader(*messages);
  while (const QueueOperation* operation = reader.next()) {
    const auto* publish = std::get_if<PublishOperation>(operation);
    const auto [first, last] = repair.positions;
    if (!publish || publish->position < first) continue;
    const QueuePosition begin = std::max(publish->position - publish->facts.further, first);
    if (publish->position > last) {
      if (begin <= last) repair.of_later_run = last - begin + 1;
      continue;
    }
    const Found found{publish->facts, messages.part(publish->stored())};
    if (repair.messages.try_emplace(publish->position, found).second)
      repair.found += publish->position - begin + 1;
  }
}

Milliseconds ChunkRepairs::next_time() const {
  Milliseconds next = UINT64_MAX;
  for (const Repair& repair : repairs_) next = std::min(next, repair.due_at);
  return next;
}

void ChunkRepairs::on_time(const std::set<NodeNumber>& nodes, Milliseconds now) {
  for (auto next = repairs_.begin(); next != repairs_.end();) {
    const auto at = next++;
    if (now < at->due_at) continue;
    set_sources(*at, nodes);
    if (!at->waits || at->is_whole() || at->has_heard_all()) {
      finish(at);
      continue;
    }
    at->pause = std::min(2 * at->pause, kLongestPause);
    at->due_at = now + at->pause;
    for (const NodeNumber node : nodes) ask(*at, node);
  }
}

void ChunkRepairs::finish(std::list<Repair>::iterator at) {
  const Repair repair = std::move(*at);
  repairs_.erase(at);
  if (repair.messages.empty())
    return repair.then({nullptr, repair.is_whole(), repair.of_later_run != 0});
  ChunkBuilder builder;
  for (const auto& [position, found] : repair.messages) {
    builder.add(place_of(position), true, found.facts, {}, *found.bytes);
  }
  const StoredQueueId lane = stored_lane(queue_, level_of(repair.positions.first));
  repair.then({std::make_shared<const Chunk>(builder.finish(lane, SegmentStream::kDurable)),
               repair.is_whole()});
}

std::optional<RepairPart> ChunkRepairs::answer(const RepairRequest& request,
                                               const BrowseSlice& slice) {
  if (slice.gone || (slice.failed && !slice.is_damaged)) return std::nullopt;
  OperationWriter messages = operations_of(slice, {request.first, request.last});
  RepairPart part{.request = request,
                  .messages = messages.empty() ? Payload() : messages.take(),
                  .next = request.last + 1,
                  .is_whole = !slice.failed};
  if (slice.next && slice.next->level == level_of(request.first)) {
    part.next = at_level(slice.next->level, slice.next->position);
  }
  return part;
}

}  // namespace coney
