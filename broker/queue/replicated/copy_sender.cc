#include "broker/queue/replicated/copy_sender.h"

#include <algorithm>
#include <memory>
#include <utility>

namespace coney {
namespace {

constexpr Milliseconds kResumeCopiesAfter = 50;

}  // namespace

// A link loses nothing while it is up, so a part that was sent is only slow to arrive.
void CopySender::answer(NodeNumber from, const CopyRequest& request) {
  const auto is_answered = [this, from, request] {
    const auto answered = answered_copies_.find(from);
    return answered != answered_copies_.end() && answered->second == request;
  };
  if (is_answered()) return;
  open_copies_[from] = request;
  const std::shared_ptr<void> room = links_.memory().reserve_copy_part(from);
  if (!room) {
    resume_copies_at_ = std::min(resume_copies_at_, queue_.host().uptime() + kResumeCopiesAfter);
    return;
  }
  copied_.read_copy(request, [=, this](CopyPart part) {
    if (is_answered()) return;
    answered_copies_[from] = request;
    open_copies_.erase(from);
    using Owners = std::pair<Payload, std::shared_ptr<void>>;
    if (part.messages)
      part.messages = {std::make_shared<Owners>(part.messages, room), *part.messages};
    links_.send(from, queue_.stored_id(), part);
  });
}

void CopySender::resume_soon() {
  if (!open_copies_.empty()) resume_copies_at_ = queue_.host().uptime() + kResumeCopiesAfter;
}

std::map<NodeNumber, CopyRequest> CopySender::take_open() {
  resume_copies_at_ = UINT64_MAX;
  return std::exchange(open_copies_, {});
}

}  // namespace coney
