#include "mgmt-ui/features/messages/replay/replay.h"

#include <fmt/format.h>

#include <boost/json.hpp>
#include <random>

#include "broker/topology/definitions/argument_json.h"
#include "mgmt-ui/features/messages/browse/message_rights.h"

namespace coney::management {
namespace {

constexpr std::uint64_t kScannedAtOnce = 10'000;
constexpr std::size_t kMostOrigins = 10'000;
// A queue stays held for 30 seconds by a mover whose node has died.
constexpr std::chrono::seconds kReplayPatience{45};

std::string new_replay_id() {
  std::random_device device;
  return fmt::format("{:016x}", std::uniform_int_distribution<std::uint64_t>()(device));
}

}  // namespace

Replay::Replay(Call call, const CatalogQueue& source, Order order)
    : call_(std::move(call)),
      source_(source.stored_id),
      order_(std::move(order)),
      id_(new_replay_id()),
      guard_(move_guard(call_, source.record->name)) {}

void Replay::start() {
  count(std::nullopt);
}

std::optional<QueueId> Replay::source_or_end() {
  const CatalogQueue* queue =
      call_.vhost() ? call_.vhost()->find_queue(call_.name("name")) : nullptr;
  if (is_cancelled_) {
    end("cancelled");
  } else if (!queue || queue->stored_id != source_) {
    end("stopped", "source_gone");
  } else if (!queue->id.valid()) {
    end("stopped", "source_unavailable");
  } else {
    return queue->id;
  }
  return std::nullopt;
}

void Replay::try_again(std::string_view why, const std::function<void()>& attempt) {
  if (why == Mover::kAccessRefused || Clock::now() > progress_at_ + kReplayPatience)
    return end("stopped", why);
  call_.services.run_after(std::chrono::seconds(1),
                           [self = shared_from_this(), attempt] { attempt(); });
}

bool Replay::was_there(MessagePlace place) const {
  const auto last = last_positions_.find(place.level);
  return last != last_positions_.end() && place.position <= last->second;
}

// ---- counting ----

void Replay::count(std::optional<MessagePlace> from) {
  if (!source_or_end()) return;
  guard_(false, [this, self = shared_from_this(), from](std::string_view stopped) {
    stopped.empty() ? count_part(from) : try_again(stopped, [this, from] { count(from); });
  });
}

// It goes backward, so that new messages cannot keep it from ending.
void Replay::count_part(std::optional<MessagePlace> from) {
  const auto source = source_or_end();
  if (!source) return;
  if (!from) counting_.clear();
  if (!from && !is_planned_) order_.task->begin_count();
  claims_.clear();
  const auto done = [this, self = shared_from_this()](const BrowseOutcome& outcome) {
    if (outcome.gone || outcome.is_unanswered)
      return try_again("source_unavailable", [this] { count(std::nullopt); });
    if (counting_.size() > kMostOrigins) return end("stopped", "too_many_origins");
    progress_at_ = Clock::now();
    const bool goes_on = outcome.next && precedes(order_.task->front(), *outcome.next);
    count_refusals(goes_on ? outcome.next : std::nullopt);
  };
  const BrowseOrder order{
      {.backward = true, .from = from ? from : order_.task->end(), .unacked = false},
      kScannedAtOnce};
  std::make_shared<Browser>(call_.services, *source, order, everything_,
                            std::bind_front(&Replay::count_one, this), done)
      ->start();
}

bool Replay::count_one(const BrowsedMessage& browsed) {
  if (precedes(browsed.place, order_.task->front())) return false;
  if (is_planned_ && !was_there(browsed.place)) return true;
  const auto way = order_.task->select(browsed);
  if (!way) return true;
  Count& count = counting_[way->death.queue];
  ++count.messages;
  if (!order_.discards) {
    const MessageRef message = order_.task->edited(browsed.message);
    if (message) claims_[way->death.queue].add(call_, *message, *way);
    count.unedited += message ? 0 : 1;
  }
  QueuePosition& last = last_positions_[browsed.place.level];
  last = std::max(last, browsed.place.position);
  return true;
}

void Replay::count_refusals(std::optional<MessagePlace> next) {
  const auto checks = [this] {
    for (const auto& [origin, claims] : claims_) claims.refused(call_);
  };
  call_.decide(checks, [this, self = shared_from_this(), next] {
    for (const auto& [origin, claims] : std::exchange(claims_, {}))
      counting_[origin].refused += claims.refused(call_);
    next ? count(next) : counted();
  });
}

void Replay::counted() {
  if (is_planned_) {
    left_ = std::move(counting_);
    return end("finished");
  }
  plan();
}

std::string_view Replay::obstacle_for(const std::string& origin) const {
  return order_.discards ? "" : obstacle_of(call_.vhost(), call_.name("name"), origin);
}

void Replay::plan() {
  if (!order_.task->accept_count()) return end("stopped", "changed");
  is_planned_ = true;
  selected_ = std::move(counting_);
  for (const auto& [origin, found] : selected_) {
    obstacles_[origin] = obstacle_for(origin);
    total_ += obstacles_[origin].empty() ? found.messages - found.refused - found.unedited : 0;
  }
  if (order_.dry_run || total_ == 0) return end("finished");
  audit(order_.discards ? "discard_started" : "replay_started", total_);
  move(order_.task->front());
}

// ---- moving ----

bool Replay::should_move(const BrowsedMessage& browsed) {
  if (is_cancelled_ || !was_there(browsed.place)) return false;
  const auto way = order_.task->select(browsed);
  const auto known = way ? obstacles_.find(way->death.queue) : obstacles_.end();
  if (known == obstacles_.end()) return false;
  if (order_.discards) return true;
  auto& [origin, obstacle] = *known;
  if (obstacle.empty()) obstacle = obstacle_for(origin);
  const MessageRef message = obstacle.empty() ? order_.task->edited(browsed.message) : MessageRef();
  if (!message || (!may_replay(call_, *message, *way) && call_.unanswered.empty())) return false;
  const QueueId target = call_.vhost()->find_queue(origin)->id;
  targets_.try_emplace(target, origin);
  accepted_ = {.message = with_cycle_broken(revived(*message, way->death), origin),
               .queues = {target}};
  return true;
}

// REQUIRES: should_move() has just accepted the message.
MoveRoute Replay::route() {
  if (order_.discards) return {.is_dropped = true};
  MoveRoute accepted = std::exchange(accepted_, {});
  if (!call_.unanswered.empty()) return {MoveRoute::Fault::kUndecided};
  return accepted;
}

void Replay::move(MessagePlace from) {
  constexpr std::uint64_t kStepsPerSecond = 10;
  const auto source = source_or_end();
  if (!source) return;
  const std::uint64_t most =
      order_.rate == 0 ? kScannedAtOnce : std::max<std::uint64_t>(1, order_.rate / kStepsPerSecond);
  const auto done = [self = shared_from_this(), began = Clock::now()](const MoveOutcome& outcome) {
    self->moved(outcome, began);
  };
  const Mover::Order order{
      .from = from, .scan = kScannedAtOnce, .count = most, .publishes = !order_.discards};
  const auto to_target = [this](const MessageRef&) { return route(); };
  std::make_shared<Mover>(call_.services, *source, order, movable_, guard_, to_target, done)
      ->start();
}

// A target that rejects a message gets no further ones, and the other targets go on. After trouble
// with the source, the last batch may still be there, so the next attempt begins at the head.
void Replay::moved(const MoveOutcome& outcome, Clock::time_point began) {
  moved_ += outcome.moved + outcome.left_meanwhile;
  for (const QueueId queue : outcome.rejecting) obstacles_[targets_[queue]] = "rejected";
  if (outcome.moved != 0 || outcome.stopped.empty()) progress_at_ = Clock::now();
  if (!outcome.stopped.empty() && outcome.rejecting.empty())
    return try_again(outcome.stopped, [this] { move(order_.task->front()); });
  const QueueLevel last_level = last_positions_.begin()->first;
  if (!outcome.next || (outcome.next->level <= last_level && !was_there(*outcome.next)))
    return count(std::nullopt);
  const auto due = began + std::chrono::microseconds(
                               order_.rate == 0 ? 0 : 1'000'000 * outcome.matched / order_.rate);
  call_.services.run_after(std::chrono::ceil<std::chrono::milliseconds>(due - Clock::now()),
                           [self = shared_from_this(), next = *outcome.next] { self->move(next); });
}

// ---- reporting ----

void Replay::end(std::string_view state, std::string_view why) {
  assert(!has_ended());
  ending_ = state;
  why_ = why;
  if (!order_.dry_run && total_ != 0)
    audit(order_.discards ? "discard_ended" : "replay_ended", moved_);
  call_.request.headers.clear();  // They have the credentials.
  std::string().swap(call_.request.body);
  order_.task.reset();
}

void Replay::audit(std::string_view action, std::uint64_t messages) const {
  AuditEvent event{.actor = call_.actor(),
                   .kind = "queue",
                   .action = action,
                   .vhost = call_.name("vhost"),
                   .name = call_.name("name"),
                   .reason = std::string(why_.empty() ? ending_ : why_),
                   .messages = messages};
  order_.task->describe(event);
  call_.services.audit(event);
}

boost::json::object Replay::status() const {
  boost::json::array staying;
  const auto add = [&staying](const std::string& origin, std::uint64_t messages,
                              std::string_view obstacle) {
    if (messages == 0) return;
    staying.push_back(boost::json::object{
        {"origin", json_text(origin)}, {"messages", messages}, {"obstacle", obstacle}});
  };
  for (const auto& [origin, found] : left_ ? *left_ : selected_) {
    if (obstacles_.contains(origin) && !obstacles_.at(origin).empty()) {
      add(origin, found.messages, obstacles_.at(origin));
      continue;
    }
    add(origin, found.refused, Mover::kAccessRefused);
    add(origin, found.unedited, "edit_failed");
    if (left_) add(origin, found.messages - found.refused - found.unedited, "requeued");
  }
  const std::string_view phase = is_planned_ ? "running" : "counting";
  return {{"id", id_},
          {"node", call_.config().node_name},
          {"user", call_.caller.name},
          {"started_at", started_at_},
          {"state", has_ended() ? ending_ : phase},
          {"stopped", why_},
          {"dry_run", order_.dry_run},
          {"discards", order_.discards},
          {"rate", order_.rate},
          {"total", total_},
          {"moved", moved_},
          {"staying", std::move(staying)}};
}

}  // namespace coney::management
