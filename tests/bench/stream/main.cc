// coney-stream-bench: a load generator for the stream protocol. See ../README.md.

#include <CLI/CLI.hpp>
#include <iostream>

#include "tests/bench/stream/commands.h"
#include "tests/bench/stream/publish_frames.h"

namespace bench::stream {
namespace {

void add_target(CLI::App& app, Target& target) {
  app.add_option("--host", target.node.host, "The host of any node");
  app.add_option("--port", target.node.port, "Its port")->check(CLI::Range(1, 65'535));
  app.add_option("--user", target.user, "The user");
  app.add_option("--password", target.password, "The user's password");
  app.add_option("--stream", target.stream, "The stream, in the vhost /");
  app.add_option("--pid", target.pids, "The broker's process; repeat it for a cluster")
      ->allow_extra_args(false);
  app.add_option("--timeout", target.timeout_seconds, "Seconds to wait for the broker")
      ->check(CLI::Range(1, 86'400));
}

void add_create(CLI::App& app, CreateOptions& options) {
  CLI::App* mode = app.add_subcommand("create", "Creates the stream");
  mode->add_option("--argument", options.arguments, "KEY=VALUE; repeatable");
  mode->add_option("--followers", options.followers, "Wait until it has so many followers");
}

void add_publish(CLI::App& app, PublishOptions& options) {
  CLI::App* mode = app.add_subcommand("publish", "Measures confirmed messages per second");
  mode->add_option("--size", options.body_size, "The mean size of a body in bytes")
      ->check(CLI::Range(kSmallestBody, std::size_t{100'000}));
  mode->add_option("--per-frame", options.messages_per_frame, "The messages in one frame")
      ->check(CLI::Range(1, 10'000));
  mode->add_option("--window", options.window, "The most unconfirmed messages");
  mode->add_option("--first", options.first_number, "The messages that the stream has already");
  mode->add_option("--time", options.seconds, "Stop after so many seconds");
  mode->add_option("--max-bytes", options.max_bytes, "Stop after so many bytes");
}

void add_read(CLI::App& app, ReadOptions& options) {
  CLI::App* mode = app.add_subcommand("read", "Measures how fast the published messages are read");
  mode->add_option("--messages", options.messages, "The messages that the stream has")
      ->required()
      ->check(CLI::PositiveNumber);
  mode->add_option("--credit", options.credit, "The most chunks that are under way")
      ->check(CLI::Range(1, 32'767));
  mode->add_option("--time", options.seconds, "Repeat the pass until so many seconds are over");
}

int run(int argc, char** argv) {
  CLI::App app{"Load generator for the stream protocol"};
  app.option_defaults()->always_capture_default();
  app.require_subcommand(1)->fallthrough();
  Target target;
  CreateOptions create;
  PublishOptions publish;
  ReadOptions read;
  add_target(app, target);
  app.add_subcommand("identify", "Prints the broker's product and version");
  add_create(app, create);
  add_publish(app, publish);
  add_read(app, read);
  app.add_subcommand("delete", "Deletes the stream");
  bool json = false;
  app.add_flag("--json", json, "Print the results as JSON");
  CLI11_PARSE(app, argc, argv);
  const Report report = [&] {
    if (app.got_subcommand("create")) return run_create(target, create);
    if (app.got_subcommand("publish")) return run_publish(target, publish);
    if (app.got_subcommand("read")) return run_read(target, read);
    if (app.got_subcommand("delete")) return run_delete(target);
    return run_identify(target);
  }();
  std::cout << (json ? report.json() : report.table());
  return 0;
}

}  // namespace
}  // namespace bench::stream

int main(int argc, char** argv) {
  try {
    return bench::stream::run(argc, argv);
  } catch (const std::exception& error) {
    std::cerr << "coney-stream-bench: " << error.what() << "\n";
    return 1;
  }
}
