#include "tests/sim/node.h"

namespace coney::sim {
namespace {

constexpr RaftIndex kSayAgainAfter = 40;  // entries

}  // namespace

void Node::join(MemberId member, GroupStart founded) {
  member_ = member;
  disks_.push_back(
      std::make_unique<Disk>(world_.schedule, world_.dice, world_.disk_habits, std::move(founded)));
  start();
}

void Node::leave() {
  crash("leaves the group");
  member_ = MemberId{};
}

void Node::start() {
  if (up() || member_ == MemberId{}) return;
  ++life_;
  armed_ = 0;
  machine_ = make_();
  GroupStart start = disks_.back()->open(
      {[this](std::uint64_t records) { guarded([&] { group_->logged(records, world_.now()); }); },
       [this] { disk_failed(); }});
  world_.trace.say(number_, "starts as member {}: term {}, entries {}..{}",
                   static_cast<int>(member_), start.term, start.snapshot.index + 1,
                   start.snapshot.index + start.entries.size());
  RaftOptions options = world_.options;
  options.seed = static_cast<unsigned>(world_.dice.next());
  said_again_ = start.snapshot.index;
  guarded([&] {
    group_ =
        std::make_unique<RaftGroup>(member_, options, *machine_, std::move(start), world_.now());
  });
}

void Node::crash(const char* why) {
  if (!up()) return;
  world_.trace.say(number_, "{}", why);
  ++life_;
  group_.reset();
  machine_.reset();
  disks_.back()->crash();
}

// The log recovers after a while; its group begins anew with what was synced.
void Node::disk_failed() {
  crash("its disk fails");
  world_.schedule.after(world_.dice.between(1, 300) * kMillisecond, [this, life = life_] {
    if (life == life_) start();
  });
}

void Node::receive(RaftMessage message) {
  if (up()) guarded([&] { group_->receive(std::move(message), world_.now()); });
}

template <typename Action>
void Node::guarded(Action action) {
  try {
    action();
    finish_turn();
  } catch (const Violation&) {
    throw;
  } catch (const std::exception& error) {
    throw Violation(fmt::format("node {}: {}", number_, error.what()));
  }
}

void Node::finish_turn() {
  if (group_->holds_lease(world_.now())) world_.history.holds_lease(group_->term());
  RaftOutput output = group_->take_output();
  if (!output.records.empty()) disks_.back()->write(std::move(output.records));
  for (RaftMessage& message : output.messages) {
    check_acknowledged(message);
    send_(number_, std::move(message));
  }
  if (output.install) install();
  if (group_->leads() && led_ != group_->term()) {
    led_ = group_->term();
    world_.trace.say(number_, "leads term {}", led_);
    world_.history.leads(led_, member_);
  }
  if (group_->applied() >= said_again_ + kSayAgainAfter) {
    said_again_ = group_->applied();
    group_->checkpoint(world_.now());
    disks_.back()->replace(group_->take_output().records);
  }
  arm();
}

void Node::check_acknowledged(const RaftMessage& message) const {
  if (message.kind != kEngineAppendResult || message.rejected != 0) return;
  const RaftTerm term = group_->term_of(message.index);
  if (term != 0 && !disks_.back()->has_synced(message.index, term))
    throw Violation(
        fmt::format("node {} acknowledges entry {}, which is not synced", number_, message.index));
}

void Node::install() {
  world_.trace.say(number_, "copies the leader's state");
  // Now and then a copy takes longer than the leader waits or keeps its entries. The next copy is
  // then quick, because a real one sends only the messages that are still missing.
  const bool is_slow = world_.dice.one_in(4) && last_copy_ <= world_.options.install * kMillisecond;
  last_copy_ = world_.dice.between(1, is_slow ? 2500 : 100) * kMillisecond;
  world_.schedule.after(last_copy_, [this, life = life_] {
    if (life == life_) guarded([&] { group_->installed(); });
  });
}

void Node::describe() const {
  if (member_ == MemberId{}) return;
  if (!up()) return world_.trace.say(number_, "member {} is down", static_cast<int>(member_));
  std::string members;
  for (const Member& member : group_->members())
    members += fmt::format(" {}{}", static_cast<int>(member.id), member.votes ? "" : "(copy)");
  world_.trace.say(number_, "member {}{}: term {}, leader {}, applied {} of {}, members{}",
                   static_cast<int>(member_), group_->leads() ? " leads" : "", group_->term(),
                   static_cast<int>(group_->leader()), group_->applied(), group_->last(), members);
}

void Node::arm() {
  const Time due = std::max(group_->next_tick() * kMillisecond, world_.schedule.now() + 1);
  if (armed_ != 0 && armed_ <= due) return;
  armed_ = due;
  world_.schedule.after(due - world_.schedule.now(), [this, life = life_, due] {
    if (life == life_ && armed_ == due) tick();
  });
}

void Node::tick() {
  armed_ = 0;
  guarded([&] {
    if (group_->next_tick() <= world_.now()) group_->tick(world_.now());
  });
}

}  // namespace coney::sim
