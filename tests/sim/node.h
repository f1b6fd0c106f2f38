#pragma once
// A process that comes and goes: a member of the group on a disk of its own, and its state machine.

#include <functional>
#include <memory>
#include <optional>

#include "broker/replication/raft_group.h"
#include "tests/sim/disk.h"
#include "tests/sim/history.h"
#include "tests/sim/network.h"
#include "tests/sim/trace.h"

namespace coney::sim {

// What the nodes of a trial share.
struct World {
  Schedule schedule;
  Dice dice;
  Trace trace;
  NetworkHabits network_habits;
  DiskHabits disk_habits;
  Network network{schedule, dice, network_habits};
  History history;
  RaftOptions options;

  World(std::uint64_t seed, Detail detail) : dice(seed), trace(schedule, detail) {}
  Milliseconds now() const { return schedule.now() / kMillisecond; }
};

class Node {
 public:
  using Send = std::function<void(int from, RaftMessage message)>;
  using MakeMachine = std::function<std::unique_ptr<GroupMachine>()>;

  Node(World& world, int number, Send send, MakeMachine make)
      : world_(world), number_(number), send_(std::move(send)), make_(std::move(make)) {}

  // An empty disk, and a member that was never there.
  void join(MemberId member, GroupStart founded);
  void leave();
  void start();
  void crash(const char* why);

  void stall_disk(Time until) { disks_.back()->stall(until); }

  bool up() const { return group_ != nullptr; }
  MemberId member() const { return member_; }  // 0: none here
  RaftGroup* group() { return group_.get(); }
  GroupMachine* machine() { return machine_.get(); }
  void receive(RaftMessage message);
  // Anything that calls the group has to be followed by this.
  void finish_turn();
  // For the trace: what the member knows.
  void describe() const;

 private:
  void disk_failed();
  void check_acknowledged(const RaftMessage& message) const;
  void install();
  void arm();
  void tick();
  // Does something with the group, if it is still the one of this life.
  template <typename Action>
  void guarded(Action action);

  World& world_;
  int number_;
  Send send_;
  MakeMachine make_;
  MemberId member_{};
  // The last is in use. The others stay, because the schedule may still call them.
  std::vector<std::unique_ptr<Disk>> disks_;
  std::unique_ptr<GroupMachine> machine_;
  std::unique_ptr<RaftGroup> group_;
  unsigned life_ = 0;
  Time armed_ = 0;  // 0: not
  RaftIndex said_again_ = 0;
  Time last_copy_ = 0;  // How long the last copy took.
  RaftTerm led_ = 0;
};

}  // namespace coney::sim
