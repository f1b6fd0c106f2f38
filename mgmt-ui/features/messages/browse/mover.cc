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
  obstacle_.reset();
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
  const auto browser = std::make_shared<Browser>(
      services_, source_, BrowseOrder{call, order_.scan - outcome_.scanned, true}, filter_,
      std::bind_front(&Mover::visit, this), std::bind_front(&Mover::take, shared_from_this()));
  browser_ = browser;
  browser->start();
}

void Mover::take(const BrowseOutcome& slice) {
  if (slice.gone) {
    stop("source_gone");
    return next_batch();
  }
  if (slice.is_unanswered) {
    stop("source_unavailable");
    return end_batch();
  }
  outcome_.scanned += slice.unreadable + (obstacle_ ? obstacle_->scanned_before : slice.scanned);
  read_bytes_ += slice.filtered_bytes;
  at_ = obstacle_ ? obstacle_->place : slice.next;
  publish();
}

// Returns whether the batch goes on. Behind an obstacle, routing only notes the questions for a
// login backend, so that each message does not take a batch of its own.
bool Mover::visit(const BrowsedMessage& browsed) {
  MoveRoute route = route_(browsed.message);
  if (obstacle_) return ++obstacle_->routed_behind < order_.count;
  if (route.fault != MoveRoute::Fault::kNone) {
    obstacle_ = Obstacle{browsed.place, browser_.lock()->scanned() - 1};
    if (route.fault == MoveRoute::Fault::kUndecided) return true;
    stop(route.fault == MoveRoute::Fault::kGone ? "destination_gone" : kAccessRefused);
    return false;
  }
  ++outcome_.matched;
  outcome_.bytes += browsed.message->body().size();
  choose(browsed, std::move(route));
  return outcome_.matched < order_.count && batch_bytes_ < kBatchBytes;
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
        each.first, std::move(each.second), Services::Arrival::kTransfer,
        [self = shared_from_this(), id = each.first, sent](const PublishAnswer& answer) {
          if (answer.taken < sent) self->outcome_.rejecting.push_back(id);
          self->waiting_[id].answer = answer;
          if (answer.gone) self->destination_gone_ = true;
          if (--self->answers_ == 0) self->published();
        });
  }
}

bool Mover::has_arrived(const Moving& moving) const {
  return std::ranges::all_of(moving.copies, [this](const Copy& copy) {
    return waiting_.at(copy.queue).answer.has_taken(copy.index);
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
