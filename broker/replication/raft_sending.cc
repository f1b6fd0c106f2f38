// What a leader sends of the entries and snapshots that libraft asks for. libraft counts entries
// instead of bytes, and repeats whatever is unanswered, which would jam a slow link.

#include <fmt/format.h>

#include <algorithm>

#include "broker/replication/raft_group.h"

namespace coney {
namespace {

constexpr std::size_t kSlowToSend = std::size_t{64} << 10;

}  // namespace

// Links keep their order, so a message can start after the entries that are under way. If those
// were lost after all, the member rejects the message, and gets them with the next heartbeat.
void RaftGroup::add_entries(RaftMessage& message) {
  message.shared = shared();
  message.quiescent = is_quiescent();
  SendWindow& window = windows_[message.to];
  const bool follows_gap = window.withholds() && message.index > window.sent;
  if (message.entries == 0 && !follows_gap) return;
  const RaftIndex end = message.index + std::exchange(message.entries, 0), has = match(message.to);
  window.acknowledge(has);
  RaftIndex before = follows_gap ? std::max(window.sent, has) : message.index;
  // The withheld entries have left the memory, so the member has to reject the message.
  if (follows_gap && term_of(before) == 0) return;
  if ((before == 0 ? first_ != 1 : term_of(before) == 0) || end > last()) {
    throw std::runtime_error(
        fmt::format("the Raft engine sends the entries {} to {}, but the log has {} to {}",
                    before + 1, end, first_, last()));
  }
  window.sent = std::max(window.sent, before);
  window.wanted = std::max(window.wanted, end);
  SendWindow::Message fresh{std::max(before, std::min(window.sent, end))};
  std::size_t repeated = 0;
  for (RaftIndex index = before; index < fresh.last;) repeated += at(++index).payload->size();
  if (repeated > options_.repeated) before = fresh.last;
  while (fresh.last < end && window.bytes + fresh.bytes < options_.limits.window)
    fresh.bytes += bytes_of(at(++fresh.last));
  message.index = before;
  message.index_term = term_of(before);
  // Heartbeats can overtake the entries only once the member has confirmed some entry.
  if (has == 0 && before != 0 && fresh.bytes > kSlowToSend) {
    RaftMessage probe = message;
    probe.commit = std::min(probe.commit, before);
    post(std::move(probe));
  }
  if (fresh.last > window.sent) window.add(fresh);
  message.commit = std::min(message.commit, fresh.last);
  message.entries = static_cast<unsigned>(fresh.last - before);
  const auto from = entries_.begin() + static_cast<std::ptrdiff_t>(before + 1 - first_);
  message.list.assign(from, from + message.entries);
}

void RaftGroup::send_withheld(MemberId to, Milliseconds now) {
  const auto found = windows_.find(to);
  if (found == windows_.end() || !found->second.withholds() || !leads()) return;
  SendWindow& window = found->second;
  window.acknowledge(match(to));
  if (window.bytes >= options_.limits.window || term_of(window.sent) == 0) return;
  RaftMessage append{};
  append.kind = kEngineAppend;
  append.peer = static_cast<std::uint64_t>(to);
  append.from = self_;
  append.term = term();
  append.index = window.sent;
  append.entries = static_cast<unsigned>(window.wanted - window.sent);
  append.commit = commit_;
  send(std::move(append), now);
}

// Returns false while the member has answered nothing that was sent since the last large snapshot.
bool RaftGroup::add_snapshot(RaftMessage& message, Milliseconds now) {
  SendWindow& window = windows_[message.to];
  const auto heard = heard_by_.find(message.to);
  if (heard != heard_by_.end() && heard->second < window.large_snapshot_at) return false;
  message.members = message.index == snapshot_.index ? snapshot_.members : members_;
  message.state = machine_.state();
  window = {.large_snapshot_at = message.state->size() > kSlowToSend ? now : 0};
  if (heard != heard_by_.end()) copying_.try_emplace(message.to, message.index);
  return true;
}

}  // namespace coney
