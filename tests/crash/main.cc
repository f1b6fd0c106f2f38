// The clients of the kill tests; see README.md.

#include <signal.h>

#include <CLI/CLI.hpp>

#include "tests/crash/cluster/cluster_load.h"
#include "tests/crash/witness.h"
#include "tests/support/seed.h"

int main(int argc, char** argv) {
  using namespace coney::crash;
  ClusterLoadOptions options{.seed = coney::test::seed_of_this_run(), .rate = 50'000};
  CLI::App app{
      "Puts load on the nodes that conformance/nodes/kills.py kills, and checks their guarantees"};
  app.add_option("--node", options.nodes, "The URI of a running node; repeatable")->required();
  app.add_option("--seed", options.seed, "CONEY_SEED or 1 without it");
  app.add_option("--rate", options.rate, "Messages per second")->capture_default_str();
  CLI11_PARSE(app, argc, argv);
  ::signal(SIGPIPE, SIG_IGN);
  return witnessed([&] { return ClusterLoad(options).run() ? 0 : 1; });
}
