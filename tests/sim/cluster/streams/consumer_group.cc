#include "tests/sim/cluster/streams/consumer_group.h"

#include <list>
#include <memory>
#include <vector>

#include "tests/sim/cluster/streams/stream_checks.h"
#include "tests/sim/cluster/streams/stream_reader.h"

namespace coney::sim::cluster {
namespace {

// The broker waits so long for the answer to a ConsumerUpdate before the group goes on.
constexpr Time kHandOverLimit = 10s;

// After this time the broker closes the socket of a member that does not answer, without a frame.
constexpr Time kAnswerLimit = 60s;
struct Dismissed {};

// A late member becomes prompt when the publishers have stopped.
enum class Temper : std::uint8_t { kPrompt, kLate, kVeryLate, kMute };

class Seat;

// The part of a group that reads one stream.
struct Share {
  Queue& stream;
  std::list<const Seat*> seats{};
  std::uint64_t next = 0;  // It stands for the offset that the members store.
  // The member that has got the last message, the start of its turn, and that message's time.
  const Seat* served = nullptr;
  Time told_at{}, published_at{};
};

// One subscription of a member.
class Seat {
 public:
  Seat(World& world, StreamClient& client, Share& share, const streams::Properties& properties,
       std::function<Time()> delay);
  Seat(const Seat&) = delete;
  Seat& operator=(const Seat&) = delete;
  ~Seat() { share_.seats.remove(this); }

  // It has been told to begin, and has answered.
  bool is_active() const { return reader_.has_value() && !is_lost(); }
  bool is_lost() const { return !client_.has_link(link_); }
  // The broker's time limit begins a little before the update arrives.
  bool may_be_dismissed() const {
    return !unanswered_.empty() && unanswered_.front().came_at + kAnswerLimit - 1s < now();
  }
  // Answers the updates that are due, and gives credit.
  void work();
  // The seat must not be used after this.
  void leave();

 private:
  struct Update {
    std::uint32_t correlation = 0;
    bool is_active = false;
    Time came_at{}, delay{};
  };

  void take(const streams::Frame& frame);
  void take_update(const streams::Frame& frame);
  void answer(const Update& update);
  bool keeps_others_waiting() const;
  void check_is_not_replaced(std::uint64_t offset);

  World& world_;
  StreamClient& client_;
  Share& share_;
  const std::function<Time()> delay_;
  StreamClient::LinkId link_;
  std::deque<Update> unanswered_;
  bool holds_ = false;        // From being told to begin until the answer to being told to stop.
  bool was_overdue_ = false;  // The broker passes it over until it answers the latest update.
  Time caught_up_at_ = -1h, told_at_{};
  std::optional<StreamReader> reader_;
};

Seat::Seat(World& world, StreamClient& client, Share& share, const streams::Properties& properties,
           std::function<Time()> delay)
    : world_(world),
      client_(client),
      share_(share),
      delay_(std::move(delay)),
      link_(client.subscribe(share.stream, {}, 1, properties, std::bind_front(&Seat::take, this))) {
  share.seats.push_back(this);
}

void Seat::leave() {
  share_.seats.remove(this);
  client_.end_link(link_);
}

void Seat::take(const streams::Frame& frame) {
  if (frame.key == streams::Key::kConsumerUpdate) return take_update(frame);
  if (!reader_) violate(8, "{} is delivered to a member that is not active", share_.stream.name);
  reader_->take(frame.chunk);
  share_.next = std::max(share_.next, frame.chunk.first_offset + frame.chunk.records);
  check_is_not_replaced(frame.chunk.first_offset + frame.chunk.records - 1);
}

// Frames may be late, so only messages show the order of turns. Two members cannot both get a
// message that was published after both had been told to begin.
void Seat::check_is_not_replaced(std::uint64_t offset) {
  const auto placed = share_.stream.offsets.find(static_cast<std::int64_t>(offset));
  if (placed == share_.stream.offsets.end()) return;
  const Time published_at = world_.ledger[placed->second].published_at;
  const bool has_rival = share_.served != this && share_.published_at > told_at_;
  if (has_rival && published_at > share_.told_at)
    violate(16, "a replaced member goes on reading {}", share_.stream.name);
  share_.served = this;
  share_.told_at = told_at_;
  share_.published_at = published_at;
}

// The broker's time limit begins a little before the update arrives.
bool Seat::keeps_others_waiting() const {
  const bool is_overdue =
      !unanswered_.empty() && unanswered_.front().came_at + kHandOverLimit - 1s < now();
  return holds_ && !is_lost() && !is_overdue && !was_overdue_ && caught_up_at_ + 1s < now();
}

void Seat::take_update(const streams::Frame& frame) {
  trace(Verbosity::kLogs, "is told by {} to {} reading {}", client_.node().name(),
        frame.is_active ? "begin" : "stop", share_.stream.name);
  const auto is_in_the_way = [this](const Seat* other) {
    return other != this && other->keeps_others_waiting();
  };
  if (frame.is_active && world_.disturbances == 0 &&
      std::ranges::any_of(share_.seats, is_in_the_way))
    violate(11, "two members of a group hold {} at once", share_.stream.name);
  holds_ |= frame.is_active;
  told_at_ = now();
  reader_.reset();
  unanswered_.push_back({frame.correlation, frame.is_active, now(), delay_()});
}

// Only the answer to the latest update changes anything.
void Seat::answer(const Update& update) {
  trace(Verbosity::kLogs, "answers an update of {}", share_.stream.name);
  streams::Start start{streams::Start::Kind::kNone};
  if (update.is_active) start = {streams::Start::Kind::kOffset, share_.next};
  client_.protocol().answer_consumer_update(update.correlation, start);
  was_overdue_ |= update.came_at + kHandOverLimit - 1s < now();
  if (unanswered_.size() != 1) return;
  if (std::exchange(was_overdue_, false)) caught_up_at_ = now();
  holds_ = update.is_active;
  if (holds_) reader_.emplace(world_, share_.stream, Reading{start}).begin_subscription();
}

void Seat::work() {
  if (is_lost()) return;
  for (; !unanswered_.empty(); unanswered_.pop_front()) {
    const Update& update = unanswered_.front();
    const bool is_hurried = world_.is_audited && update.delay != os::kNever;
    if (!is_hurried && now() - update.came_at < update.delay) break;
    answer(update);
  }
  client_.top_up(link_, now() < world_.busy_until ? 2 : 50);
}

class Group {
 public:
  Group(World& world, Dice& dice, const std::vector<Queue*>& streams, bool is_super_stream);

  // Lasts until the clients go.
  void run(Dice& dice);

 private:
  void be_member(Dice& dice, Temper temper);
  bool attend(Dice& dice, StreamClient& client, Temper temper, Time leaves_at);
  Time draw_delay(Dice& dice, Temper temper) const;
  bool has_expired(Dice& dice, const Queue& stream, std::uint64_t end) const;
  void check_one_reads(Dice& dice, const Share& share) const;
  bool has_ended() const;

  World& world_;
  streams::Properties properties_;
  std::list<Share> shares_;
  std::vector<Temper> tempers_{Temper::kPrompt};
  bool is_checked_ = false;
};

Group::Group(World& world, Dice& dice, const std::vector<Queue*>& streams, bool is_super_stream)
    : world_(world),
      properties_{{"single-active-consumer", "true"}, {"name", fresh_name(dice, "group")}} {
  using enum Temper;
  if (is_super_stream) properties_["super-stream"] = kSuperStream;
  for (Queue* stream : streams) shares_.push_back({*stream});
  const Temper worst = pick(dice, {kPrompt, kLate, kLate, kVeryLate, kMute});
  tempers_.push_back(worst);
  if (dice.one_in(2)) tempers_.push_back(std::min(worst, pick(dice, {kPrompt, kLate})));
  note("{} members of {} read {}, and one answers {}", tempers_.size(), properties_["name"],
       is_super_stream ? kSuperStream : streams.front()->name,
       std::array{"at once", "late", "very late", "never"}[static_cast<std::size_t>(worst)]);
}

// When a partition is deleted, the members no longer agree on the places of the others.
bool Group::has_ended() const {
  const auto may_be_gone = [this](const Share& share) { return world_.may_be_gone(share.stream); };
  return is_checked_ || std::ranges::any_of(shares_, may_be_gone);
}

Time Group::draw_delay(Dice& dice, Temper temper) const {
  if (temper == Temper::kMute) return os::kNever;
  if (temper == Temper::kPrompt || now() >= world_.busy_until) return 0s;
  return os::draw(dice, 0s, temper == Temper::kLate ? kHandOverLimit / 4 : kHandOverLimit * 2);
}

// A member subscribes again to a stream that it has lost, and keeps its other subscriptions.
bool Group::attend(Dice& dice, StreamClient& client, Temper temper, Time leaves_at) {
  std::vector<std::unique_ptr<Seat>> seats(shares_.size());
  try {
    while (!has_ended() && (now() < leaves_at || now() >= world_.busy_until)) {
      auto seat = seats.begin();
      for (Share& share : shares_) {
        if (*seat && (*seat)->is_lost()) {
          (*seat)->leave();
          seat->reset();
        }
        if (!*seat)
          *seat = std::make_unique<Seat>(world_, client, share, properties_,
                                         [&] { return draw_delay(dice, temper); });
        (*seat)->work();
        ++seat;
      }
      client.serve(now() + (world_.is_audited ? 200ms : 50ms));
    }
  } catch (const Closed& closed) {
    const auto is_overdue = [](const auto& seat) { return seat && seat->may_be_dismissed(); };
    if (closed.code == 0 && std::ranges::any_of(seats, is_overdue)) throw Dismissed();
    throw;
  }
  if (dice.one_in(2)) return false;
  for (const std::unique_ptr<Seat>& seat : seats) {
    if (seat) seat->leave();
  }
  return true;
}

void Group::be_member(Dice& dice, Temper temper) {
  const Time longest_session = pick<Time>(dice, {1s, 5s, 1h, 1h});
  const auto goes_on = [this] { return !has_ended(); };
  const auto work = [&](StreamClient& client) {
    return attend(dice, client, temper, now() + os::draw(dice, 100ms, longest_session));
  };
  while (goes_on()) {
    sleep(os::draw(dice, 0s, 2s));
    try {
      run_stream_sessions(world_, dice, nullptr, goes_on, work);
    } catch (const Dismissed&) {
      note("is dismissed, because it does not answer");
    }
  }
}

// Retention has rightly deleted all messages in front of `end`.
bool Group::has_expired(Dice& dice, const Queue& stream, std::uint64_t end) const {
  const MessageId last = stream.offsets.at(static_cast<std::int64_t>(end - 1));
  if (!world_.ledger.may_have_dropped(stream, world_.ledger[last])) return false;
  std::optional<std::uint64_t> begin;
  const auto ask = [&](StreamClient& client) {
    begin = client.begin_of(stream);
    return false;
  };
  run_stream_sessions(world_, dice, &stream, [&begin] { return !begin; }, ask);
  return begin >= end;
}

// A mute member holds up its group whenever it has subscribed again.
void Group::check_one_reads(Dice& dice, const Share& share) const {
  const bool has_mute = std::ranges::count(tempers_, Temper::kMute) != 0;
  const auto count_active = [&] { return std::ranges::count_if(share.seats, &Seat::is_active); };
  const auto is_settled = [&] {
    return has_ended() || (count_active() == 1 && share.seats.size() == tempers_.size());
  };
  const Time patience = 10s + kHandOverLimit * (has_mute ? 2 : 0);
  if (!becomes_true(patience, is_settled)) {
    violate(8, "{} of the {} members of {} are active on {}", count_active(), share.seats.size(),
            properties_.at("name"), share.stream.name);
  }
  const std::uint64_t end = known_end(share.stream);
  if (becomes_true(patience + 20s, [&] { return has_ended() || share.next >= end; })) return;
  if (has_expired(dice, share.stream, end)) return;
  violate(8, "{} does not read {} beyond offset {}", properties_.at("name"), share.stream.name,
          share.next);
}

// The audit may take nodes down between the two checks.
void Group::run(Dice& dice) {
  std::optional<Holding> checking(world_.awaited_checks);
  std::vector<os::Thread*> members;
  for (const Temper temper : tempers_) {
    const auto attend_until_end = [this, temper, seed = dice.next()] {
      Dice own(seed);
      be_member(own, temper);
    };
    members.push_back(&World::start_thread("member", attend_until_end));
  }
  while (!world_.is_audited) sleep(200ms);
  for (const Share& share : shares_) check_one_reads(dice, share);
  checking.reset();
  while (!world_.is_over) sleep(200ms);
  for (const Share& share : shares_) check_one_reads(dice, share);
  is_checked_ = true;
  for (os::Thread* member : members) World::join(*member);
}

}  // namespace

void share_stream(World& world, Dice& dice) {
  Group(world, dice, {world.any_queue(dice, &Queue::is_stream)}, false).run(dice);
}

void share_super_stream(World& world, Dice& dice) {
  Group(world, dice, world.partitions, true).run(dice);
}

}  // namespace coney::sim::cluster
