#include "mgmt-ui/features/messages/browse/mover.h"

#include <algorithm>

namespace coney::management {

bool Mover::is_spent() const {
  return outcome_.scanned >= order_.scan || outcome_.matched >= order_.count ||
         read_bytes_ >= Browser::kMostBytes;
}

void Mover::stop(std::string_view why) {
  if (outcome_.stopped.empty()) outcome_.stopped = why;
}

void Mover::stop_for(const QueueAnswer& answer) {
  if (coney::is_unanswered(source_, answer)) return stop("source_unavailable");
  stop(answer.status == QueueStatus::kInUse ? "in_use" : "source_gone");
}

// ---- a batch ----

void Mover::next_batch() {
  moving_.clear();
  waiting_.clear();
  batch_bytes_ = 0;
  const AlarmState alarms = services_.alarms();
  if ((alarms.memory || alarms.disk) && order_.publishes) stop("alarm");
  const bool is_late = std::chrono::steady_clock::now() >= ends_at_;
  if (!at_ || is_spent() || is_late || !outcome_.stopped.empty()) {
    outcome_.next = at_;
    outcome_.scan_limited = at_ && outcome_.stopped.empty() && outcome_.matched < order_.count;
    return done_(outcome_);
  }
  const bool is_repeated =
      std::exchange(scanned_before_batch_, outcome_.scanned) == outcome_.scanned;
  guard_(is_repeated, std::bind_front(&Mover::begin_batch, shared_from_this()));
}

void Mover::begin_batch(std::string_view stopped) {
  if (!stopped.empty()) {
    stop(stopped);
    return next_batch();
  }
  if (order_.dry_run) return look();
  services_.ask(source_, HoldCall{},
                [self = shared_from_this()](const QueueAnswer& answer) { self->held(answer); });
}

void Mover::held(const QueueAnswer& answer) {
  if (answer.status == QueueStatus::kOk) {
    hold_ = answer.messages;
    return look();
  }
  stop_for(answer);
  next_batch();
}

void Mover::look() {
  BrowseCall call;
  call.from = at_;
  call.unacked = false;
  call.most = static_cast<std::uint32_t>(
      std::min<std::uint64_t>(BrowseCall::kMost, order_.scan - outcome_.scanned));
  services_.browse(source_, call, [self = shared_from_this()](BrowseSlice slice) {
    self->take(std::move(slice));
  });
}

void Mover::take(BrowseSlice slice) {
  if (slice.gone) {
    stop("source_gone");
    return next_batch();
  }
  if (is_unanswered(slice)) {
    stop("source_unavailable");
    return end_batch();
  }
  if (slice.failed && !std::exchange(tried_twice_, true)) return look();  // it may have moved
  tried_twice_ = false;
  outcome_.scanned += slice.passed + (slice.failed ? slice.in_chunk : 0);
  std::uint64_t unreadable = 0;
  if (slice.chunk) slice.messages = messages_of(*slice.chunk, unreadable);
  outcome_.scanned += unreadable;
  at_ = slice.next;
  for (std::size_t i = 0; i != slice.messages.size(); ++i) {
    const BrowsedMessage& each = slice.messages[i];
    const bool last = i + 1 == slice.messages.size();
    if (!visit(each)) {
      if (outcome_.stopped.empty()) raise_questions(std::span(slice.messages).subspan(i + 1));
      at_ = each.place;
      break;
    }
    if (!last && (is_spent() || batch_bytes_ >= kBatchBytes)) {
      at_ = MessagePlace{each.place.level, each.place.position + 1};
      break;
    }
  }
  publish();
}

// Routing notes the questions about a message, so that each does not take a batch of its own.
void Mover::raise_questions(std::span<const BrowsedMessage> messages) {
  for (const BrowsedMessage& each :
       messages.first(std::min<std::size_t>(messages.size(), order_.count))) {
    if (filter_.matches(each)) route_(each.message);
  }
}

// False: this one is not to be moved, nor what is behind it.
bool Mover::visit(const BrowsedMessage& browsed) {
  read_bytes_ += filter_.cost(*browsed.message);
  if (!filter_.matches(browsed)) {
    ++outcome_.scanned;
    return true;
  }
  MoveRoute route = route_(browsed.message);
  if (route.fault == MoveRoute::Fault::kUndecided) return false;
  if (route.fault != MoveRoute::Fault::kNone) {
    stop(route.fault == MoveRoute::Fault::kGone ? "destination_gone" : kAccessRefused);
    return false;
  }
  ++outcome_.scanned;
  ++outcome_.matched;
  outcome_.bytes += browsed.message->body().size();
  choose(browsed, std::move(route));
  return true;
}

// A message that would come back stays.
void Mover::choose(const BrowsedMessage& browsed, MoveRoute route) {
  const auto& queues = route.queues;
  if ((queues.empty() && !route.is_dropped) || std::ranges::find(queues, source_) != queues.end()) {
    ++outcome_.unroutable;
    return;
  }
  if (order_.dry_run) {
    ++outcome_.moved;
    return;
  }
  batch_bytes_ += std::max(browsed.message->size(), route.message ? route.message->size() : 0);
  Moving moving{browsed.place, ready_message(browsed), {}};
  for (QueueId queue : queues) {
    std::vector<MessageRef>& messages = waiting_[queue].messages;
    moving.copies.push_back({queue, messages.size()});
    messages.push_back(route.message);
  }
  moving_.push_back(std::move(moving));
}

void Mover::publish() {
  if (order_.dry_run) return next_batch();
  if (waiting_.empty()) return published();
  answers_ = waiting_.size();
  std::vector<std::pair<QueueId, std::vector<MessageRef>>> copies;
  for (auto& each : waiting_) copies.emplace_back(each.first, std::move(each.second.messages));
  for (auto& each : copies) {
    const std::size_t sent = each.second.size();
    services_.publish_to(
        each.first, std::move(each.second),
        [self = shared_from_this(), id = each.first, sent](const PublishAnswer& answer) {
          if (answer.taken < sent) self->outcome_.rejecting.push_back(id);
          self->waiting_[id].taken = answer.taken;
          if (answer.gone) self->destination_gone_ = true;
          if (--self->answers_ == 0) self->published();
        });
  }
}

bool Mover::has_arrived(const Moving& moving) const {
  return std::ranges::all_of(moving.copies, [this](const Copy& copy) {
    return copy.index < waiting_.at(copy.queue).taken;
  });
}

void Mover::published() {
  std::map<QueueLevel, std::vector<ReadyMessage>> lanes;
  std::uint64_t rejected = 0;
  for (const Moving& each : moving_) {
    if (has_arrived(each)) {
      lanes[each.place.level].push_back(each.message);
    } else if (rejected++ == 0) {  // where to try again
      at_ = each.place;
    }
  }
  outcome_.rejected += rejected;
  if (rejected != 0) stop(destination_gone_ ? "destination_gone" : "rejected");
  remove(std::move(lanes));
}

void Mover::remove(std::map<QueueLevel, std::vector<ReadyMessage>> lanes) {
  if (lanes.empty()) return end_batch();
  auto lane = lanes.extract(lanes.begin());
  const std::uint64_t arrived = lane.mapped().size();
  services_.ask(
      source_, RemoveCall{lane.key(), std::move(lane.mapped())},
      [self = shared_from_this(), arrived, rest = std::move(lanes)](const QueueAnswer& answer) {
        self->outcome_.moved += answer.messages;
        self->outcome_.left_meanwhile += arrived - answer.messages;
        if (answer.status != QueueStatus::kOk) self->stop_for(answer);
        self->remove(rest);
      });
}

// A queue that has just failed to answer is not waited for again.
void Mover::end_batch() {
  const bool waits = outcome_.stopped != "source_unavailable";
  services_.ask(source_, LetGoCall{hold_}, [self = shared_from_this(), waits](const QueueAnswer&) {
    if (waits) self->next_batch();
  });
  if (!waits) next_batch();
}

}  // namespace coney::management
