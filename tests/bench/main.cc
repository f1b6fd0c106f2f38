// coney-bench: a load generator for AMQP brokers. One subcommand per question; see README.md.

#include <CLI/CLI.hpp>
#include <cstdio>
#include <fstream>
#include <functional>
#include <iostream>
#include <map>

#include "tests/bench/definitions.h"
#include "tests/bench/failure.h"
#include "tests/bench/interruption.h"
#include "tests/bench/latency.h"
#include "tests/bench/limit.h"
#include "tests/bench/load.h"
#include "tests/bench/opening.h"

namespace bench {
namespace {

struct CommandLine {
  CLI::App app{"Load generator for brokers of AMQP 0-9-1, AMQP 1.0 and STOMP"};
  std::string uri = "amqp://guest:guest@localhost:5672/";
  std::string ca_file;
  std::string json_file;
  CommonOptions common;
  LimitOptions limit;
  LoadOptions load;
  bool identical = false;
  std::string protocol = "0-9-1";
  std::vector<std::string> other_nodes;
  LoadOptions latency;
  LoadOptions routing;
  ChurnOptions churn;
  ChurnOptions idle;
  QueuesOptions queues;
  BindingsOptions bindings;
};

const std::map<std::string, ExchangeKind> kExchangeKinds{{"default", ExchangeKind::kDefault},
                                                         {"direct", ExchangeKind::kDirect},
                                                         {"fanout", ExchangeKind::kFanout},
                                                         {"topic", ExchangeKind::kTopic}};

const std::map<std::string, Protocol> kProtocols{
    {"0-9-1", Protocol::kAmqp091}, {"1.0", Protocol::kAmqp10}, {"stomp", Protocol::kStomp}};

const CLI::Range kAtLeastOne(std::int64_t{1}, std::int64_t{UINT32_MAX}, "POSITIVE");

const CLI::Validator kAssignment(
    [](std::string& text) { return text.find('=') > 0 ? "" : "KEY=VALUE is expected"; },
    "KEY=VALUE");

void add_common(CommandLine& line) {
  line.app.add_option("--uri", line.uri, "amqp://user:password@host:port/vhost; amqps: over TLS")
      ->capture_default_str();
  line.app.add_option("--cacert", line.ca_file,
                      "With amqps: the broker's certificate has to be from the authority in this "
                      "file and for the URI's host; without it any is taken");
  line.app
      .add_option("--pid", line.common.pids,
                  "The broker's process, for its CPU and memory; repeat it for a cluster")
      ->allow_extra_args(false);
  line.app.add_option("--json", line.json_file,
                      "Also write a JSON object to this file, - for stdout");
  line.app.add_option("--heartbeat", line.common.heartbeat, "Seconds, 0 for none");
  line.app.add_option("--timeout", line.common.timeout_seconds, "Seconds to wait for an answer")
      ->capture_default_str()
      ->check(kAtLeastOne);
  line.app.require_subcommand(1);
  line.app.fallthrough();
}

void add_load(CLI::App& mode, LoadOptions& load) {
  mode.add_option("--publishers", load.publishers, "Connections that publish")
      ->capture_default_str();
  mode.add_option("--consumers", load.consumers, "Connections that consume")->capture_default_str();
  mode.add_option("--queues", load.queues, "Queues that the clients share")
      ->capture_default_str()
      ->check(kAtLeastOne);
  mode.add_option("--queue", load.queue,
                  "Use the queue of this name and leave it; declared when it is not there");
  mode.add_option(
      "--size", load.body_size,
      "Bytes of a message's body; by default 300 to 900 in application traffic, else 16");
  mode.add_flag("--persistent", load.persistent, "Persistent messages in durable queues");
  mode.add_flag("--durable", load.durable, "Durable queues");
  mode.add_option("--queue-type", load.queue_type, "x-queue-type: classic, quorum, ...");
  mode.add_option("--queue-argument", load.queue_arguments,
                  "KEY=VALUE of queue.declare; repeatable")
      ->check(kAssignment);
  mode.add_option("--consume-argument", load.consume_arguments,
                  "KEY=VALUE of basic.consume; repeatable")
      ->check(kAssignment);
  mode.add_option("--confirms", load.confirm_window,
                  "Unconfirmed publishes at most, 0: no confirms")
      ->capture_default_str();
  mode.add_option("--prefetch", load.prefetch, "0: no limit")->capture_default_str();
  mode.add_option("--ack-every", load.ack_every,
                  "One ack (multiple) per so many deliveries; by default 1, with --identical 100")
      ->check(kAtLeastOne);
  mode.add_flag("--auto-ack", load.auto_ack, "Consumers do not acknowledge");
  mode.add_option("--exchange", load.exchange, "default, direct, fanout or topic")
      ->transform(CLI::CheckedTransformer(kExchangeKinds).description(""));
  mode.add_option("--key-digits", load.key_digits, "The random digits in a topic's routing key")
      ->capture_default_str()
      ->check(CLI::Range(2, 9));
  mode.add_option("--fanout", load.fanout, "Every publish goes to this many queues");
  mode.add_option("--rate", load.rate, "Publishes per second in total, 0: as fast as possible")
      ->capture_default_str();
  mode.add_option("--time", load.seconds, "Seconds to measure")->capture_default_str();
  mode.add_option("--warm-up", load.warm_up_seconds, "Seconds before that")->capture_default_str();
}

void add_throughput(CommandLine& line) {
  CLI::App* mode = line.app.add_subcommand("throughput", "Messages per second");
  add_load(*mode, line.load);
  mode->add_option("--protocol", line.protocol, "The protocol that publishers and consumers use")
      ->capture_default_str()
      ->check(CLI::IsMember(kProtocols));
  mode->add_option("--stomp-port", line.load.stomp_port, "With --protocol stomp: the port of STOMP")
      ->capture_default_str();
  mode->add_option(
      "--spread-to", line.other_nodes,
      "The URI of another node, which gets its share of the queues and consumers; repeatable");
  mode->add_option("--max-backlog", line.load.max_backlog,
                   "Publishers pause when so many messages wait; 0: never; default 100000 or "
                   "256 MiB of bodies");
  mode->add_option("--messages", line.load.messages,
                   "Measure until so many are delivered (without consumers: published), from the "
                   "first on, instead of --time and --warm-up");
  mode->add_option("--consumer-rate", line.load.consumer_rate,
                   "Deliveries per second that are taken at most: slow consumers")
      ->capture_default_str();
  mode->add_flag("--identical", line.identical,
                 "Send the same 16-byte message again and again, instead of application traffic "
                 "with its own ids, key, size and ack for each message");
  mode->add_flag("--varied", line.load.varied,
                 "As --identical, but neighbouring messages differ in their id and headers");
  mode->add_flag("--to-all-queues", line.load.to_all_queues,
                 "Each publisher publishes to every queue in turn");
  mode->add_option("--per-write", line.load.per_write, "The most messages in one write");
  mode->add_option("--priorities", line.load.priorities,
                   "Publish with priorities 0 to this - 1, mixed");
  mode->add_option("--expirations", line.load.expirations,
                   "Publish with these expirations, mixed: 60000,120000,0; an empty one is none")
      ->delimiter(',');
  mode->add_option("--publisher-threads", line.load.publisher_threads)->capture_default_str();
  mode->add_option("--consumer-threads", line.load.consumer_threads)->capture_default_str();
}

void add_limit(CommandLine& line) {
  CLI::App* mode = line.app.add_subcommand(
      "limit", "Serve one FIFO in memory on the port of --uri: what this machine can do at all");
  CLI::Option* directory = mode->add_option(
      "--sync-in", line.limit.sync_in, "Sync messages in this directory before they are confirmed");
  CLI::Option* key = mode->add_option("--key", line.limit.key_file, "With amqps: the private key");
  key->needs(mode->add_option("--cert", line.limit.certificate_file, "With amqps: the certificate")
                 ->needs(key));
  mode->add_flag("--fanout", line.limit.fans_out, "Every consumer gets every message");
  mode->add_option("--copies", line.limit.copies,
                   "All copies but one are written over encrypted links")
      ->needs(directory)
      ->check(CLI::Range(1, 5))
      ->capture_default_str();
}

void add_latency(CommandLine& line) {
  line.latency.rate = 1000;
  line.latency.ack_every = 1;
  CLI::App* mode = line.app.add_subcommand(
      "latency", "Time from when a message was due until it was delivered, at a fixed rate");
  add_load(*mode, line.latency);
}

void add_connections(CommandLine& line) {
  CLI::App* churn = line.app.add_subcommand("churn", "Connections opened and closed per second");
  churn->add_option("--parallel", line.churn.parallel)->capture_default_str();
  churn->add_option("--time", line.churn.seconds)->capture_default_str();
  line.idle.connections = 1000;
  line.idle.seconds = 2;
  CLI::App* idle = line.app.add_subcommand("idle", "Memory of idle connections with a channel");
  idle->add_option("--connections", line.idle.connections)->capture_default_str();
  idle->add_option("--parallel", line.idle.parallel)->capture_default_str()->check(kAtLeastOne);
  idle->add_option("--hold", line.idle.seconds, "Seconds")->capture_default_str();
}

void add_definitions(CommandLine& line) {
  CLI::App* queues = line.app.add_subcommand("queues", "Declaring many queues");
  queues->add_option("--queues", line.queues.queues)->capture_default_str();
  queues->add_option("--connections", line.queues.connections)
      ->capture_default_str()
      ->check(kAtLeastOne);
  queues->add_flag("--durable", line.queues.durable);
  queues->add_flag("--bind", line.queues.bind, "Bind each to a direct exchange");
  queues->add_flag("--keep", line.queues.keep, "Leave them there");
  line.routing.seconds = 3;
  line.routing.auto_ack = true;
  CLI::App* bindings =
      line.app.add_subcommand("bindings", "Many bindings on a topic exchange and their cost");
  bindings->add_option("--bindings", line.bindings.bindings)
      ->capture_default_str()
      ->check(kAtLeastOne);
  bindings->add_option("--pattern", line.bindings.pattern)
      ->capture_default_str()
      ->check(CLI::IsMember({"exact", "star", "hash"}));
  bindings->add_option("--time", line.routing.seconds, "Seconds to publish, with one and with all")
      ->capture_default_str();
}

// Options on the command line take precedence over the habits of applications.
void act_as_applications(const CLI::App& mode, LoadOptions& load) {
  load.as_applications = true;
  if (mode.count("--size") == 0) {
    load.body_size = 300;
    load.largest_body_size = 900;
  }
  if (mode.count("--ack-every") == 0) load.ack_every = 1;
  if (mode.count("--exchange") == 0) load.exchange = ExchangeKind::kTopic;
}

// Options that mean something only together.
void complete(LoadOptions& load) {
  if (load.fanout > 0) {
    load.queues = load.fanout;
    if (load.exchange == ExchangeKind::kDefault) load.exchange = ExchangeKind::kFanout;
  }
  if (load.persistent) load.durable = true;
  if (!load.queue.empty() && load.queues != 1) throw Failure("--queue names one queue");
  if (load.publishers < 0 || load.consumers < 0 || load.publishers + load.consumers == 0) {
    throw Failure("nothing to do without publishers and consumers");
  }
  if (load.publishers > 0 && load.publisher_threads < 1)
    throw Failure("--publisher-threads must be 1 at least");
  if (load.consumers > 0 && load.consumer_threads < 1)
    throw Failure("--consumer-threads must be 1 at least");
  if (load.protocol != Protocol::kAmqp091 && !load.consume_arguments.empty())
    throw Failure("--consume-argument needs --protocol 0-9-1");
  if (load.protocol == Protocol::kStomp && !load.auto_ack && load.ack_every > 1 &&
      load.consumers > 0 && load.consumers < load.queues)
    throw Failure("an ACK of STOMP covers one queue, so --ack-every needs a consumer for each");
  if (!load.auto_ack && load.prefetch > 0 && load.ack_every > load.prefetch) {
    throw Failure("--ack-every above --prefetch would wait for ever");
  }
}

void take_other_nodes(CommandLine& line) {
  if (line.load.protocol == Protocol::kStomp && !line.other_nodes.empty())
    throw Failure("--spread-to needs --protocol 0-9-1 or 1.0");
  for (const std::string& node : line.other_nodes)
    line.common.other_nodes.emplace_back(parse_uri(node)).ca_file = line.ca_file;
}

Report run(CommandLine& line) {
  if (line.app.got_subcommand("limit")) serve_limit(line.common.uri, line.limit);
  if (line.app.got_subcommand("throughput")) {
    if (!line.identical && !line.load.varied)
      act_as_applications(*line.app.get_subcommand("throughput"), line.load);
    line.load.protocol = kProtocols.at(line.protocol);
    take_other_nodes(line);
    complete(line.load);
    return run_throughput(line.common, line.load);
  }
  if (line.app.got_subcommand("latency")) {
    complete(line.latency);
    if (line.latency.rate <= 0) throw Failure("--rate must be above 0");
    if (line.latency.body_size < 8) throw Failure("--size must be 8 at least: it carries the time");
    return run_latency(line.common, line.latency);
  }
  if (line.app.got_subcommand("churn")) return run_churn(line.common, line.churn);
  if (line.app.got_subcommand("idle")) return run_idle(line.common, line.idle);
  if (line.app.got_subcommand("queues")) return run_queues(line.common, line.queues);
  return run_bindings(line.common, line.bindings, line.routing);
}

void write_json(const std::string& file, const Report& report) {
  if (file.empty()) return;
  if (file == "-") {
    std::cout << report.json();
    return;
  }
  std::ofstream out(file);
  out << report.json();
  if (!out.flush()) throw Failure("cannot write {}", file);
}

}  // namespace
}  // namespace bench

int main(int argc, char** argv) {
  bench::CommandLine line;
  bench::add_common(line);
  bench::add_throughput(line);
  bench::add_latency(line);
  bench::add_connections(line);
  bench::add_definitions(line);
  bench::add_limit(line);
  CLI11_PARSE(line.app, argc, argv);
  bench::watch_for_interruption();
  try {
    line.common.uri = bench::parse_uri(line.uri);
    line.common.uri.ca_file = line.ca_file;
    const bench::Report report = bench::run(line);
    if (line.json_file != "-") std::cout << report.table();
    bench::write_json(line.json_file, report);
    return 0;
  } catch (const std::exception& error) {
    std::cerr << "coney-bench: " << error.what() << "\n";
    return 1;
  }
}
