#include "tests/sim/cluster/runner.h"

#include <fmt/ranges.h>
#include <poll.h>
#include <sys/resource.h>

#include <algorithm>
#include <charconv>
#include <fstream>
#include <list>
#include <thread>

#include "tests/sim/cluster/child.h"
#include "tests/sim/libc/random.h"

namespace coney::sim::cluster {
namespace {

using Clock = std::chrono::steady_clock;

Plan plan_of(std::uint64_t seed, const RunnerOptions& options) {
  return Plan(seed, options.shortages, options.with_streams, options.only_mixed,
              options.with_rules);
}

// "guarantee 3", "crash" and so on.
std::string_view kind_of(const Outcome& outcome) {
  return std::string_view(outcome.failure).substr(0, outcome.failure.find(':'));
}

// Leaves out ever smaller groups of steps, as long as the run fails in the same way without them.
Plan shrink(Plan plan, const Outcome& original) {
  for (std::size_t group = plan.steps.size() / 2; group != 0; group /= 2) {
    for (std::size_t first = 0; first < plan.steps.size() && plan.steps.size() > 1;) {
      Plan smaller = plan;
      const auto begin = smaller.steps.begin() + static_cast<long>(first);
      smaller.steps.erase(begin,
                          begin + static_cast<long>(std::min(group, plan.steps.size() - first)));
      if (!smaller.steps.empty() &&
          kind_of(Child(smaller, Verbosity::kSilent).finish()) == kind_of(original)) {
        plan = std::move(smaller);
      } else {
        first += group;
      }
    }
  }
  return plan;
}

void print_shrunk(std::uint64_t seed, const Plan& plan, const Outcome& outcome) {
  const Plan smallest = shrink(plan, outcome);
  std::vector<std::size_t> numbers;
  numbers.reserve(smallest.steps.size());
  for (const Step& step : smallest.steps) numbers.push_back(step.number);
  fmt::print("{} of its {} steps are enough: coney-sim cluster {}{}--seed {} --steps {}\n",
             numbers.size(), plan.steps.size(), plan.rule_percent != 0 ? "--delivery " : "",
             plan.favours_streams ? "--streams "
             : plan.is_mixed      ? "--mixed "
                                  : "",
             seed, fmt::join(numbers, ","));
  Child(smallest, Verbosity::kSteps).finish();
}

int run_one(const RunnerOptions& options) {
  const std::uint64_t seed = *options.seed;
  Plan plan = plan_of(seed, options);
  for (const std::size_t number : options.steps) {
    if (std::ranges::count(plan.steps, number, &Step::number) != 0) continue;
    throw std::invalid_argument(fmt::format("seed {} has no step {}", seed, number));
  }
  std::erase_if(plan.steps, [&](const Step& step) {
    return !options.steps.empty() && std::ranges::count(options.steps, step.number) == 0;
  });
  const bool shrinks = options.shrinks.value_or(false);
  const auto detail = static_cast<Verbosity>(shrinks ? 0 : 1 + std::min(options.verbosity, 2));
  const Outcome outcome = Child(plan, detail).finish();
  fmt::print("seed {}: {}\n", seed,
             outcome.failure.empty() ? "all guarantees held" : outcome.failure);
  if (!outcome.failure.empty() && shrinks) print_shrunk(seed, plan, outcome);
  return outcome.failure.empty() ? 0 : 1;
}

class Seeds {
 public:
  explicit Seeds(const RunnerOptions& options)
      : nodes_(options.nodes),
        next_(options.from),
        left_(options.seeds.value_or(options.seconds ? UINT64_MAX : 100)) {
    if (options.seconds) {
      end_ = Clock::now() + std::chrono::milliseconds(std::llround(*options.seconds * 1000));
    }
    if (options.list.empty()) return;
    std::ifstream file(options.list);
    for (std::string line; std::getline(file, line);) {
      if (line.find_first_not_of(" \t\r") == std::string::npos || line.front() == '#') continue;
      if (std::from_chars(line.data(), line.data() + line.size(), listed_.emplace_back()).ec !=
          std::errc{}) {
        throw std::invalid_argument(
            fmt::format("{}: a line does not begin with a seed", options.list));
      }
    }
    if (!options.seeds && !options.seconds) left_ = 0;
  }

  std::optional<std::uint64_t> next() {
    if (taken_ != listed_.size()) return listed_[taken_++];
    if (left_ == 0 || Clock::now() >= end_) return std::nullopt;
    --left_;
    while (!suits(Plan(next_))) ++next_;
    return next_++;
  }

 private:
  bool suits(const Plan& plan) const { return nodes_ == 0 || plan.nodes == nodes_; }

  std::vector<std::uint64_t> listed_;
  std::size_t taken_ = 0;
  std::size_t nodes_;
  std::uint64_t next_, left_;
  Clock::time_point end_ = Clock::time_point::max();
};

struct Job {
  std::uint64_t seed = 0;
  Child child;
  std::optional<Outcome> first{};  // of a seed that runs for the second time
};

Job take_finished(std::list<Job>& jobs) {
  std::vector<pollfd> watched;
  for (const Job& job : jobs) watched.push_back({job.child.descriptor(), POLLIN, 0});
  while (::poll(watched.data(), watched.size(), -1) <= 0) {
  }
  const auto ready =
      std::ranges::find_if(watched, [](const pollfd& each) { return each.revents != 0; });
  const auto job = std::next(jobs.begin(), ready - watched.begin());
  Job finished = std::move(*job);
  jobs.erase(job);
  return finished;
}

double processor_seconds() {
  rusage usage{};
  ::getrusage(RUSAGE_CHILDREN, &usage);
  return static_cast<double>(usage.ru_utime.tv_sec + usage.ru_stime.tv_sec) +
         static_cast<double>(usage.ru_utime.tv_usec + usage.ru_stime.tv_usec) / 1e6;
}

int run_many(const RunnerOptions& options) {
  const unsigned at_once = options.jobs != 0 ? options.jobs : std::thread::hardware_concurrency();
  Seeds seeds(options);
  std::list<Job> jobs;
  std::vector<std::pair<std::uint64_t, Outcome>> failures;
  Outcome sum;
  std::uint64_t passed = 0;
  for (;;) {
    while (jobs.size() < at_once && failures.size() < options.most_failures) {
      const std::optional<std::uint64_t> seed = seeds.next();
      if (!seed) break;
      jobs.push_back({*seed, Child(plan_of(*seed, options), Verbosity::kSilent)});
    }
    if (jobs.empty()) break;
    Job job = take_finished(jobs);
    Outcome outcome = job.child.finish();
    sum.simulated_seconds += outcome.simulated_seconds;
    sum.confirmed_messages += outcome.confirmed_messages;
    if (options.twice && !job.first && outcome.failure.empty()) {
      jobs.push_back(
          {job.seed, Child(plan_of(job.seed, options), Verbosity::kSilent, 5000), outcome});
      continue;
    }
    if (job.first && job.first->digest != outcome.digest) outcome.failure = "the two runs differ";
    if (outcome.failure.empty()) {
      ++passed;
      continue;
    }
    fmt::print("seed {}: {}\n", job.seed, outcome.failure);
    failures.emplace_back(job.seed, std::move(outcome));
  }
  fmt::print("{:.0f} simulated seconds and {} confirmed messages in {:.1f} processor seconds\n",
             sum.simulated_seconds, sum.confirmed_messages, processor_seconds());
  if (!failures.empty() && options.shortages.empty() && options.shrinks.value_or(true)) {
    print_shrunk(failures[0].first, plan_of(failures[0].first, options), failures[0].second);
  }
  fmt::print("{} passed, {} failed\n", passed, failures.size());
  return failures.empty() && passed != 0 ? 0 : 1;
}

}  // namespace

int run(const RunnerOptions& options) try {
  os::prepare_openssl();
  return options.seed ? run_one(options) : run_many(options);
} catch (const std::invalid_argument& error) {
  fmt::print(stderr, "coney-sim: {}\n", error.what());
  return 2;
}

}  // namespace coney::sim::cluster
