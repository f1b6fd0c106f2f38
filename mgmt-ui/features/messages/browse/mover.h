#pragma once
// Moves the messages of a queue elsewhere, for one request: a batch at a time, in their order. The
// source is held during a batch (HoldCall), so that nothing of it is consumed as well; what the
// destination has taken, safely, is removed from it, all else stays exactly where it is. A crash
// between the two leaves a batch in both places, it loses none. Used by the management's thread.

#include <chrono>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <span>
#include <string_view>
#include <vector>

#include "mgmt-ui/features/messages/browse/browser.h"

namespace coney::management {

// Where a message goes.
struct MoveRoute {
  // After kUndecided, the guard asks a login backend, and the next batch begins with the message.
  enum class Fault : std::uint8_t { kNone, kGone, kRefused, kUndecided };
  Fault fault = Fault::kNone;     // there is no such destination any more, or the mover may not
  MessageRef message{};           // as it is to arrive
  std::vector<QueueId> queues{};  // none: it stays
  bool is_dropped = false;        // instead: it leaves for nowhere
};

struct MoveOutcome {
  std::uint64_t matched = 0, bytes = 0;  // were to be moved
  std::uint64_t moved = 0;
  std::uint64_t unroutable = 0, rejected = 0;  // stay
  // Have arrived, and had left the source in another way meanwhile.
  std::uint64_t left_meanwhile = 0;
  std::uint64_t scanned = 0;
  bool scan_limited = false;
  std::optional<MessagePlace> next{};
  std::string_view stopped{};        // why it ended early; empty: it did not
  std::vector<QueueId> rejecting{};  // The queues that have not taken all their messages.
};

class Mover : public std::enable_shared_from_this<Mover> {
 public:
  using Route = std::function<MoveRoute(const MessageRef&)>;
  using Done = std::function<void(const MoveOutcome&)>;
  // The guard runs before each batch. It gives the reason to stop, which is a literal, or an empty
  // text. `is_repeated` means that the last batch has ended before its first message.
  using GoOn = std::function<void(std::string_view stopped)>;
  using Guard = std::function<void(bool is_repeated, const GoOn& then)>;
  static constexpr std::string_view kAccessRefused = "access_refused";
  struct Order {
    MessagePlace from;
    std::uint64_t scan = 0;   // messages that may be looked at
    std::uint64_t count = 0;  // and moved
    bool dry_run = false;     // nothing is moved; `moved` says what would be
    bool publishes = true;    // else an alarm does not stop it
  };

  // `services` and `filter` outlive it.
  Mover(Services& services, QueueId source, const Order& order, const MessageFilter& filter,
        Guard guard, Route route, Done done)
      : services_(services),
        source_(source),
        order_(order),
        filter_(filter),
        guard_(std::move(guard)),
        route_(std::move(route)),
        done_(std::move(done)),
        at_(order.from) {}

  void start() { next_batch(); }

 private:
  // What one batch may publish.
  static constexpr std::uint64_t kBatchBytes = std::uint64_t{8} << 20;

  struct Waiting {  // to be published to one queue
    std::vector<MessageRef> messages;
    PublishAnswer answer;
  };
  struct Copy {
    QueueId queue;
    std::size_t index = 0;  // in its Waiting
  };
  // The first message of a batch that cannot be moved now.
  struct Obstacle {
    MessagePlace place;
    std::uint64_t scanned_before = 0, routed_behind = 0;
  };
  struct Moving {
    MessagePlace place;
    ReadyMessage message;
    std::vector<Copy> copies;
  };

  void next_batch();
  void begin_batch(std::string_view stopped);
  void stop_for(const QueueAnswer& answer);
  void held(const QueueAnswer& answer);
  void look();
  void take(const BrowseOutcome& slice);
  bool visit(const BrowsedMessage& browsed);
  void choose(const BrowsedMessage& browsed, MoveRoute route);
  void publish();
  void published();
  void remove(std::map<QueueLevel, std::vector<ReadyMessage>> lanes);
  void end_batch();
  void stop(std::string_view why);
  bool is_spent() const;
  bool has_arrived(const Moving& moving) const;

  Services& services_;
  const QueueId source_;
  const Order order_;
  const MessageFilter& filter_;
  const Guard guard_;
  const Route route_;
  const Done done_;
  // Small batches over slow links could keep the caller waiting for minutes.
  const std::chrono::steady_clock::time_point ends_at_ =
      std::chrono::steady_clock::now() + std::chrono::seconds(30);
  MoveOutcome outcome_;
  std::optional<MessagePlace> at_;  // where the next batch begins; nullopt: that was all
  std::optional<std::uint64_t> scanned_before_batch_;
  std::uint64_t hold_ = 0;
  std::uint64_t read_bytes_ = 0;

  // The batch.
  std::weak_ptr<Browser> browser_;
  std::optional<Obstacle> obstacle_;
  std::vector<Moving> moving_;
  std::map<QueueId, Waiting> waiting_;
  std::size_t answers_ = 0;  // to come
  std::uint64_t batch_bytes_ = 0;
  bool destination_gone_ = false;
};

}  // namespace coney::management
