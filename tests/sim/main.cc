// coney-sim: clusters of several nodes over a simulated clock, network and disk. See README.md.
#include <fmt/core.h>
#include <sys/wait.h>
#include <unistd.h>

#include <CLI/CLI.hpp>
#include <atomic>
#include <mutex>
#include <thread>
#include <vector>

#include "tests/sim/cluster/runner.h"
#include "tests/sim/rules.h"

namespace {

using coney::sim::Rule;
using coney::sim::TrialOptions;
using coney::sim::TrialResult;

struct Sum {
  std::uint64_t trials = 0;
  std::uint64_t confirmed = 0;
  std::uint64_t leaders = 0;
  std::uint64_t violations = 0;
  std::uint64_t first_seed = 0;  // with a violation
  std::string first;
};

void add(Sum& sum, std::uint64_t seed, const TrialResult& result) {
  ++sum.trials;
  sum.confirmed += result.confirmed;
  sum.leaders += result.leaders;
  if (result.violation.empty()) return;
  if (++sum.violations > 1 && seed > sum.first_seed) return;
  sum.first_seed = seed;
  sum.first = result.violation;
}

// On all processors; each trial has one.
Sum run_seeds(const TrialOptions& options, std::uint64_t seeds, bool until_first) {
  std::atomic<std::uint64_t> next = options.seed;
  std::mutex mutex;
  Sum sum;
  const auto work = [&] {
    for (TrialOptions one = options; (one.seed = next++) < options.seed + seeds;) {
      const TrialResult result = run_trial(one);
      const std::lock_guard lock(mutex);
      add(sum, one.seed, result);
      if (until_first && sum.violations > 0) return;
    }
  };
  std::vector<std::thread> threads(std::max(1U, std::thread::hardware_concurrency()));
  for (std::thread& thread : threads) thread = std::thread(work);
  for (std::thread& thread : threads) thread.join();
  return sum;
}

int report(const Sum& sum) {
  fmt::print("{} trials, {} leaders, {} confirmed, {} with a violation\n", sum.trials, sum.leaders,
             sum.confirmed, sum.violations);
  if (sum.violations == 0) return 0;
  fmt::print("seed {}: {}\n", sum.first_seed, sum.first);
  return 1;
}

bool is_found(const Rule& rule, TrialOptions options, std::uint64_t seeds) {
  rule.leave_out(options);
  const Sum sum = run_seeds(options, seeds, true);
  if (sum.violations > 0) fmt::print("         seed {}: {}\n", sum.first_seed, sum.first);
  std::fflush(stdout);
  return sum.violations > 0;
}

// Leaves out one rule after the other, each in a process of its own: without some of them the
// library reads what is not there.
int check_rules(const TrialOptions& options, std::uint64_t seeds) {
  int unnoticed = 0;
  for (const Rule& rule : coney::sim::rules()) {
    fmt::print("{:8} {}\n", rule.name, rule.says);
    std::fflush(stdout);
    const pid_t child = fork();
    if (child == 0) _exit(is_found(rule, options, seeds) ? 0 : 1);
    int status = 0;
    if (child < 0 || waitpid(child, &status, 0) != child) return 2;
    if (WIFSIGNALED(status)) fmt::print("         the library crashes\n");
    if (!WIFEXITED(status) || WEXITSTATUS(status) == 0) continue;
    ++unnoticed;
    fmt::print("         NOT FOUND in {} trials\n", seeds);
  }
  return unnoticed == 0 ? 0 : 1;
}

CLI::App* add_cluster_command(CLI::App& app, coney::sim::cluster::RunnerOptions& options) {
  CLI::App* const command =
      app.add_subcommand("cluster", "Whole nodes, with clients and an operator");
  CLI::Option* const seeds = command->add_option("--seeds", options.seeds, "Run so many seeds")
                                 ->check(CLI::PositiveNumber);
  command->add_option("--from", options.from, "The first seed of --seeds")->capture_default_str();
  command->add_option("--seconds", options.seconds, "Start no further seed after this time")
      ->check(CLI::PositiveNumber);
  command->add_option("--nodes", options.nodes, "Run only seeds with so many nodes")
      ->check(CLI::Range(1, 5));
  command->add_flag("--delivery", options.with_rules, "Add groups, rates and delivery times");
  command->add_flag("--mixed", options.only_mixed, "Give every seed all protocols");
  CLI::Option* const shortage = command->add_option(
      "--shortage", options.shortages,
      "Stage the shortages whose names begin so, or 'all', in place of random steps");
  command->add_flag("--streams", options.with_streams, "Give each seed stream clients")
      ->excludes(shortage);
  command->add_option("--jobs", options.jobs, "Runs at once; by default one for each processor");
  command->add_option("--list", options.list, "Run the seeds of this file")
      ->check(CLI::ExistingFile);
  command->add_option("--failures", options.most_failures, "Stop after so many failed seeds")
      ->capture_default_str()
      ->check(CLI::PositiveNumber);
  command->add_flag("--twice", options.twice, "Run each seed twice, and compare every byte");
  CLI::Option* const seed =
      command->add_option("--seed", options.seed, "Run one seed, and print what happens")
          ->excludes(seeds);
  command->add_option("--steps", options.steps, "Run only these steps of the seed's plan")
      ->delimiter(',')
      ->needs(seed);
  // CLI11 would set an optional flag to false when it is not given.
  command->add_flag_function(
      "--shrink,!--no-shrink", [&options](std::int64_t count) { options.shrinks = count > 0; },
      "Look for the fewest steps that still fail; the default except with --seed");
  command->add_flag("-v", options.verbosity,
                    "With --seed: -v adds the nodes' logs, -vv every message and the debug log");
  return command;
}

}  // namespace

int main(int argc, char** argv) {
  CLI::App app("Runs simulated clusters through faults and holds them to what they promised.");
  std::uint64_t seeds = 0;
  std::uint64_t seed = 0;
  std::uint64_t from = 1;
  std::vector<std::string> broken;
  bool rules = false;
  bool messages = false;
  TrialOptions options;
  app.add_option("--seeds", seeds, "Run so many trials")->check(CLI::PositiveNumber);
  app.add_option("--from", from, "The first seed of --seeds")->capture_default_str();
  CLI::Option* const one = app.add_option("--seed", seed, "Run one trial and print what happens");
  app.add_flag("--messages", messages, "With --seed: also what members say to each other");
  app.add_option("--break", broken, "Leave out a rule (--rules names them)");
  app.add_flag("--rules", rules,
               "Leave out each rule in turn until it is missed, in --seeds trials");
  coney::sim::cluster::RunnerOptions cluster_options;
  const CLI::App* const cluster = add_cluster_command(app, cluster_options);
  CLI11_PARSE(app, argc, argv);
  if (*cluster) return coney::sim::cluster::run(cluster_options);

  for (const std::string& name : broken) {
    const Rule* const rule = coney::sim::find_rule(name);
    if (!rule) {
      fmt::print(stderr, "coney-sim: there is no rule '{}'\n", name);
      return 2;
    }
    rule->leave_out(options);
  }
  options.seed = from;
  if (rules) return check_rules(options, seeds == 0 ? 10'000 : seeds);
  if (!*one) return report(run_seeds(options, seeds == 0 ? 2000 : seeds, false));
  options.seed = seed;
  options.trace = messages ? coney::sim::Detail::kMessages : coney::sim::Detail::kEvents;
  Sum sum;
  add(sum, seed, run_trial(options));
  return report(sum);
}
