// Backups of the cluster over narrow links, while their sources and their collector fail.

#include <boost/json/parse.hpp>

#include "tests/sim/cluster/shortages/stage.h"

namespace coney::sim::cluster::backups {
namespace {

std::size_t size_of_backup(Node& collector, const std::string& directory) {
  const CommandResult taken =
      collector.control({"backup", "--cluster", directory, "--formatter", "json"});
  if (!taken) violate(7, "a backup fails although a majority runs: {}", taken.errors);
  return boost::json::parse(taken.output).at("bytes").to_number<std::size_t>();
}

// The leader may die in the middle. Another replica then sends only the rest, and the backup also
// gets what may have moved to another queue meanwhile.
void collect_over_narrow_links(World& world, Dice& dice) {
  constexpr std::size_t kCount = 200, kSize = 50 * kKilobyte;
  const Cast cast = cast_of(world, dice);
  Node &leader = cast.first, &collector = cast.second;
  Queue& queue =
      plain_queue(world, dice, leader, pick(dice, {QueueType::kQuorum, QueueType::kStream}));
  publish_in_turn(world, leader, route_to(queue), kCount, kSize);
  Queue& target = plain_queue(world, dice, collector, QueueType::kClassic);
  sleep(3s);
  std::size_t usual = size_of_backup(collector, "/calm");
  const Claim claim(world, leader);
  const NarrowLink one(world, leader, collector, kMegabyte),
      other(world, cast.third, collector, kMegabyte);
  const MemoryWatch memory(world);
  std::size_t bytes = 0;
  os::Thread& command =
      World::start_thread("backup", [&] { bytes = size_of_backup(collector, "/narrow"); });
  sleep(os::draw(dice, 3s, 8s));
  memory.check_peak(kCount * kSize / 2, "a backup");
  if (!dice.one_in(3)) {
    publish_in_turn(world, collector, route_to(target), 1, kSize);
    usual += kSize;
    leader.kill();
  }
  World::join(command);
  if (bytes < kCount * kSize || std::max(bytes, usual) - std::min(bytes, usual) > kSize / 2)
    violate(1, "a backup has {} bytes instead of {}", bytes, usual);
  if (const auto carried = one.carried() + other.carried(); carried > kCount * kSize * 5 / 4)
    violate(13, "a backup has sent {} bytes", carried);
}

// The periods of the schedule that have a backup. It lacks the classic queues of a node that is
// down.
std::multiset<std::int64_t> backed_up_periods(const Node& asked) {
  std::multiset<std::int64_t> periods;
  const HttpAnswer status = asked.get("/api/coney/backups");
  if (!status) return periods;
  for (const boost::json::value& run : status.body.at("runs").as_array()) {
    if (run.at("result") != "failed") periods.insert(run.at("started").as_int64() / 10'000);
  }
  return periods;
}

void await_two_more_backups(const Node& asked) {
  const std::size_t before = backed_up_periods(asked).size();
  if (!becomes_true(
          45s, [&] { return backed_up_periods(asked).size() >= before + 2; }, 1s))
    violate(7, "{} sees no further scheduled backups", asked.name());
}

void schedule_outlives_node(World& world, Dice& dice) {
  Node &first = world.nodes.front(), &asked = world.nodes.back();
  publish_in_turn(world, first, route_to(plain_queue(world, dice, first, QueueType::kQuorum)), 20,
                  kKilobyte);
  if (!asked.control({"set_backup_schedule", "/backups", "--every", "10s", "--keep", "1"}))
    violate(6, "a schedule cannot be set");
  await_two_more_backups(asked);
  {
    const Claim claim(world, first);
    const auto is_running = [&] {
      return !first.get("/api/coney/backups").body.at("running").is_null();
    };
    becomes_true(15s, is_running, 100ms);
    dice.one_in(2) ? first.stop() : first.cut_power();
    await_two_more_backups(asked);
  }
  await_two_more_backups(asked);
  const auto periods = backed_up_periods(asked);
  if (std::ranges::adjacent_find(periods) != periods.end()) violate(9, "a period has two backups");
  if (!asked.control({"clear_backup_schedule"})) violate(6, "a schedule cannot be cleared");
}

constexpr Shortage kShortages[] = {{"backup-narrow", collect_over_narrow_links},
                                   {"backup-schedule", schedule_outlives_node}};

}  // namespace
}  // namespace coney::sim::cluster::backups

std::span<const coney::sim::cluster::Shortage> coney::sim::cluster::backup_shortages() {
  return backups::kShortages;
}
