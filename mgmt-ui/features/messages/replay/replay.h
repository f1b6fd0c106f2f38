#pragma once
// Sends dead letters back or discards them, as a task says, after the request has been answered.
// It counts them, moves them with Movers, and counts what is left. Messages that arrive after the
// start are not touched, so one that dies again does not go round. Used by the management's thread.

#include "mgmt-ui/features/messages/browse/browser.h"
#include "mgmt-ui/features/messages/browse/mover.h"
#include "mgmt-ui/features/messages/replay/replay_task.h"
#include "mgmt-ui/features/messages/replay/targets.h"

namespace coney::management {

class Replay : public std::enable_shared_from_this<Replay> {
 public:
  struct Order {
    std::unique_ptr<ReplayTask> task;  // It is freed when the replay ends.
    std::uint64_t rate = 0;            // Messages a second; 0 means no limit.
    bool dry_run = false;
    bool discards = false;
  };
  // The call's path names the dead letter queue, which is `source`.
  Replay(Call call, const CatalogQueue& source, Order order);

  void start();
  // Takes effect after the batch that is on its way.
  void cancel() { is_cancelled_ = true; }

  const std::string& id() const { return id_; }
  const std::string& user() const { return call_.caller.name; }
  bool is_of(const Call& call) const {
    return call.name("vhost") == call_.name("vhost") && call.name("name") == call_.name("name");
  }
  bool has_ended() const { return !ending_.empty(); }
  boost::json::object status() const;

 private:
  using Clock = std::chrono::steady_clock;
  struct Count {
    std::uint64_t messages = 0, refused = 0, unedited = 0;
  };
  using Counts = std::map<std::string, Count>;  // By origin.

  std::optional<QueueId> source_or_end();
  bool was_there(MessagePlace place) const;
  void count(std::optional<MessagePlace> from);
  void count_part(std::optional<MessagePlace> from);
  void count_refusals(std::optional<MessagePlace> next);
  bool count_one(const BrowsedMessage& browsed);
  void counted();
  void plan();
  bool should_move(const BrowsedMessage& browsed);
  MoveRoute route();
  std::string_view obstacle_for(const std::string& origin) const;
  void move(MessagePlace from);
  void moved(const MoveOutcome& outcome, Clock::time_point began);
  void try_again(std::string_view why, const std::function<void()>& attempt);
  void end(std::string_view state, std::string_view why = {});
  void audit(std::string_view action, std::uint64_t messages) const;

  Call call_;
  const StoredQueueId source_;
  Order order_;
  const std::string id_;
  const std::int64_t started_at_ = call_.services.wall_milliseconds();
  const Mover::Guard guard_;
  const MessageFilter everything_{};
  const MessageFilter movable_ = MessageFilter::of(std::bind_front(&Replay::should_move, this));

  std::map<QueueLevel, QueuePosition> last_positions_;  // Of the selection, at the start.
  std::map<std::string, ReplayClaims> claims_;  // By origin, of the part that is being counted.
  Counts counting_, selected_;
  std::optional<Counts> left_;
  Obstacles obstacles_;
  MoveRoute accepted_;  // Of the message that should_move() has accepted last.
  std::map<QueueId, std::string> targets_;
  std::uint64_t total_ = 0, moved_ = 0;
  bool is_planned_ = false, is_cancelled_ = false;
  Clock::time_point progress_at_ = Clock::now();
  std::string_view ending_, why_;
};

}  // namespace coney::management
