#include "broker/queue/replicated/copy_receiver.h"

#include <cassert>
#include <cstddef>
#include <string_view>
#include <utility>

#include "persistence/groups/publish_sessions.h"

namespace coney {
namespace {

constexpr Milliseconds kAskAgain = 3000, kAskAgainWithoutDisk = 10'000;
constexpr std::size_t kUnloggedParts = 4;

}  // namespace

void CopyReceiver::begin(RaftGroup& raft) {
  const Payload state = raft.state_to_install();
  encoding::Cursor bytes(state ? std::string_view(*state) : std::string_view("\0", 1));
  PublishSessions::read(bytes);
  copied_.begin_copy(bytes.bytes(bytes.left()));
  has_declined_ = false;
  copy_ = CopyRequest{queue_.host().uptime(), copied_.lacks_from({}), raft.state_index(), true};
  ask(raft);
}

// Requests parts no faster than the disk writes them, or the whole queue would pile up in memory.
void CopyReceiver::ask(RaftGroup& raft) {
  assert(copy_ && !raft.leads());
  // A newer snapshot lets this replica delete the messages that have left the queue meanwhile.
  if (std::exchange(has_declined_, false)) {
    copy_.reset();
    return raft.abandon_install();
  }
  const bool is_disk_slow =
      queue_.journal().congested() && !links_.has_disk_alarm(node_of(links_.member()));
  if (is_disk_slow || log_.unanswered() > kUnloggedParts) {
    ask_again_at_ = queue_.host().uptime() + 1;
    return;
  }
  ask_again_at_ = queue_.host().uptime() + kAskAgain;
  const NodeNumber leader = node_of(raft.leader());
  if (leader != NodeNumber{}) links_.send(leader, queue_.stored_id(), *copy_);
}

void CopyReceiver::decline() {
  assert(copy_);
  has_declined_ = true;
  ask_again_at_ = queue_.host().uptime() + kAskAgainWithoutDisk;
}

void CopyReceiver::store(const CopyPart& part) {
  assert(expects(part));
  has_declined_ = false;
  if (!part.messages) return;
  log_.write_copied(part.messages);
  copied_.copy(part.messages);
}

void CopyReceiver::advance(const CopyPart& part, RaftGroup& raft) {
  if (part.is_last) {
    copy_.reset();
    copied_.end_copy();
    raft.installed();
  } else {
    copy_ = CopyRequest{part.copy + 1, copied_.lacks_from(part.next), copy_->state, true};
    ask(raft);
  }
}

}  // namespace coney
