#include "tests/sim/cluster/trial.h"

#include "tests/sim/cluster/checks/audit.h"
#include "tests/sim/cluster/setup.h"

namespace coney::sim::cluster {
namespace {

os::Thread& start_step(World& world, const Step& step) {
  const std::string name = fmt::format("{} {}", step.number, step.activity->name);
  return World::start_thread(name, [&world, &step] {
    sleep(step.start);
    Dice dice(step.seed);
    const unsigned traits = step.activity->traits;
    const bool repeats = world.plan.repeats_faults && (traits & Activity::kIsFault) != 0 &&
                         (traits & Activity::kLosesDisk) == 0;
    step.activity->run(world, dice);
    while (repeats && now() + 3s < world.busy_until) {
      sleep(os::draw(dice, 1s, 4s));
      step.activity->run(world, dice);
    }
  });
}

// The first check of the service leaves messages in every queue, which have to survive.
void check_recovery(World& world, Dice& dice) {
  check_service(world, dice);
  sleep(5s);
  std::vector<void (*)(World&, Dice&)> disasters;
  if (world.nodes.size() > 1)
    disasters = {restore_most_disks, lose_most_disks, lose_most_disks, replace_nodes,
                 replace_nodes};
  if (world.nodes.size() != 2) disasters.push_back(damage_older_log_files);
  if (world.nodes.size() > 2)
    disasters.insert(disasters.end(), world.nodes.size() > 4 ? 12 : 1, lose_majority_of_queues);
  const auto disaster = pick(dice, disasters);
  if (disaster != replace_nodes) world.lasting_checks.clear();
  disaster(world, dice);
  // A replica that contradicts its restored leader rests for ten seconds before it copies the
  // queue.
  if (world.has_restored_most_disks) sleep(10s);
  check_service(world, dice);
  check_messages(world, dice);
  check_convergence(world);
  for (const auto& check : world.checks_after_disaster) check();
}

// A crash must not make a replica take settled messages for lost ones.
void check_no_loss_was_reported(const World& world) {
  for (const Node& node : world.nodes) {
    if (node.has_taken_over() && !world.has_lost_data())
      violate(1, "{} has taken a queue over, but no disk was lost", node.name());
    if (node.has_reported_missing_segment())
      violate(2, "{} reports messages as lost with a segment file", node.name());
    if (node.has_reported_incomplete_file() && !node.has_damaged_files)
      violate(2, "{} reports an incomplete file, but none was damaged", node.name());
  }
}

// The shortages set closer limits, because they know their traffic.
void check_memory(const World& world) {
  constexpr std::size_t kLimit = std::size_t{64} << 20;
  for (const Node& node : world.nodes) {
    const std::size_t peak = node.process() ? node.process()->peak_memory : 0;
    note("{} has used up to {} KiB", node.name(), peak >> 10);
    if (peak > kLimit) violate(13, "{} has used {} MiB of memory", node.name(), peak >> 20);
  }
}

void stage_shortage(World& world) {
  Dice dice(world.plan.audit_seed);
  world.is_over = true;
  check_service(world, dice);
  world.clients_left_at = now();
  note("the shortage '{}' begins", world.plan.shortage->name);
  world.plan.shortage->run(world, dice);
  note("the audit begins");
  check_service(world, dice);
  check_messages(world, dice, false);
  check_convergence(world);
  check_rest(world);
}

void direct(World& world) {
  os::scheduler().running()->name = "director";
  note("{} nodes{}", world.plan.nodes, world.plan.is_mixed ? ", with all protocols" : "");
  set_up(world);
  if (world.plan.shortage) return stage_shortage(world);
  world.busy_until = now() + world.plan.duration + 3s;
  std::vector<os::Thread*> passing, lingering;
  for (const Step& step : world.plan.steps) {
    const bool lingers = (step.activity->traits & Activity::kLingers) != 0;
    (lingers ? lingering : passing).push_back(&start_step(world, step));
  }
  for (os::Thread* thread : passing) World::join(*thread);
  sleep(world.busy_until - now());
  while (world.disturbed.holders() != 0) sleep(100ms);  // A lingering step may still cause a fault.

  Dice dice(world.plan.audit_seed);
  note("the audit begins");
  check_service(world, dice);
  world.is_over = true;
  for (os::Thread* thread : lingering) World::join(*thread);
  note("the clients have gone");
  world.clients_left_at = now();
  check_messages(world, dice);
  check_convergence(world);
  check_no_loss_was_reported(world);
  check_memory(world);
  if (dice.one_in(world.nodes.size() < 3 || world.nodes.size() > 4 ? 2 : 6)) {
    check_recovery(world, dice);
  } else if (world.nodes.size() > 1 && world.plan.storage.log_file_bytes < (1 << 20) &&
             dice.one_in(6)) {
    lose_segments(world, dice);
    check_messages(world, dice, false);
  } else if (world.nodes.size() > 1 && !world.has_lost_data() && dice.one_in(3)) {
    run_drill(world, dice);
    check_messages(world, dice, false);
    check_convergence(world);
  }
  check_rest(world);
}

}  // namespace

Outcome run_trial(const Plan& plan) {
  os::System& system = os::System::create(plan.system_seed, plan.system);
  Node::listen_to_logs();
  World& world = *new World(plan);  // Threads that never end refer to it.
  system.add_machine("clients").spawn([&world]() -> int {
    direct(world);
    os::scheduler().stop("");
  });
  system.scheduler.run();
  return {system.scheduler.failure(), system.digest(), seconds(now()),
          world.ledger.confirmed_messages()};
}

}  // namespace coney::sim::cluster
