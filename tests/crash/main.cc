// The kill test; see README.md.

#include <fmt/format.h>
#include <signal.h>
#include <stdlib.h>

#include <CLI/CLI.hpp>
#include <random>

#include "tests/crash/cluster/cluster_load.h"
#include "tests/crash/trial.h"
#include "tests/crash/witness.h"
#include "tests/support/seed.h"

namespace {

// The other mode: somebody else runs the nodes, and ends them.
int load_cluster(const coney::crash::ClusterLoadOptions& options) {
  return coney::crash::witnessed([&] { return coney::crash::ClusterLoad(options).run() ? 0 : 1; });
}

}  // namespace

int main(int argc, char** argv) {
  using namespace coney::crash;
  TrialOptions options;
  std::string program, directory;
  unsigned load = 1000;
  options.seed = coney::test::seed_of_this_run();
  CLI::App app{"Kills a broker under load again and again and checks that it keeps its promises"};

  auto* coney =
      app.add_option("--coney", program, "The broker's program")->check(CLI::ExistingFile);

  app.add_option("--rounds", options.rounds, "How often it is killed")->capture_default_str();
  app.add_option("--seed", options.seed, "What the rounds look like; CONEY_SEED or 1 without it");
  app.add_option("--load", load, "Longest load of a round in ms")->capture_default_str();
  app.add_option("--directory", directory, "Where the data goes; must not exist");
  app.add_option("--set", options.settings, "key=value for the broker");
  app.add_flag("--quorum", options.quorum, "With quorum queues");
  app.add_flag("--keep-each", options.keep_each, "Keep the data as each start has found it");
  ClusterLoadOptions cluster{.rate = 50'000};
  app.add_option("--node", cluster.nodes,
                 "URI of a node of a cluster that runs: puts load on all that are given, see "
                 "conformance/nodes/kills.py, which starts and ends them")
      ->excludes(coney);
  app.add_option("--rate", cluster.rate, "With --node: messages/s")->capture_default_str();
  CLI11_PARSE(app, argc, argv);
  cluster.seed = options.seed;
  ::signal(SIGPIPE, SIG_IGN);
  if (!cluster.nodes.empty()) return load_cluster(cluster);
  if (program.empty()) return fmt::print("either --coney or --node\n"), 1;

  if (directory.empty()) {
    directory = (std::filesystem::temp_directory_path() / "coney-crash-XXXXXX").string();
    if (::mkdtemp(directory.data()) == nullptr) return perror("mkdtemp"), 1;
  } else if (!std::filesystem::create_directory(directory)) {
    return fmt::print("{} exists\n", directory), 1;
  }
  options.program = std::filesystem::absolute(program);
  options.directory = directory;
  options.most_load = std::chrono::milliseconds(std::max(load, 21u));
  fmt::print("seed {}, {} rounds\n", options.seed, options.rounds);
  std::fflush(stdout);
  return witnessed([&] {
    const bool kept = Trial(options).run();
    if (!kept) {
      fmt::print("seed {}; the broker's data and log are kept in {}\n", options.seed, directory);
      return 1;
    }
    std::filesystem::remove_all(directory);
    return 0;
  });
}
