#include "tests/sim/cluster/node.h"

#include <fmt/ranges.h>
#include <unistd.h>

#include <boost/json/parse.hpp>
#include <boost/json/serialize.hpp>
#include <csignal>
#include <cstring>
#include <map>
#include <sstream>

#include "broker/base/log/log_redirect.h"
#include "broker/config/loader/config_loader.h"
#include "broker/server/restore.h"
#include "mgmt-ui/cli/cli.h"
#include "mgmt-ui/node/node_process.h"

namespace coney::sim::cluster {
namespace {

std::map<const os::Machine*, Node*> nodes_by_machine;

// Waits for a process, but does not count the time for which its node is stalled.
bool ends_within(os::Process& process, const Node& node, Time patience) {
  const Time began = now();
  while (!process.await_end(now() + 1s)) {
    if (now() > std::max(began, node.stalled.last_held()) + patience) return false;
  }
  return true;
}

// An answer that a fault has cut short counts as a failed connection.
HttpAnswer parse_answer(const std::string& bytes) {
  const std::size_t end_of_head = bytes.find("\r\n\r\n");
  if (end_of_head == std::string::npos) return {};
  HttpAnswer answer{std::stoi(bytes.substr(std::strlen("HTTP/1.0 "), 3))};
  if (bytes.find("application/json") > end_of_head) return answer;
  const std::string_view body = std::string_view(bytes).substr(end_of_head + 4);
  boost::system::error_code error;
  if (!body.empty()) answer.body = boost::json::parse(body, error);
  return error ? HttpAnswer{} : answer;
}

}  // namespace

Node::Node(const std::string& host, std::string configuration, StorageOptions storage)
    : name_("rabbit@" + host),
      configuration_(std::move(configuration)),
      storage_(std::move(storage)),
      machine_(os::system().add_machine(host)) {
  nodes_by_machine[&machine_] = this;
}

void Node::listen_to_logs() {
  // The level must not depend on the verbosity, because formatting a line may read the clock.
  log::redirect(log::Level::kDebug, [](log::Level level, std::string_view text) {
    trace(level == log::Level::kDebug ? Verbosity::kMessages : Verbosity::kLogs, "[{}] {}",
          log::name(level), text);
    nodes_by_machine.at(&os::this_machine())->read_log(text);
  });
}

void Node::read_log(std::string_view line) {
  if (line == "Server startup complete") {
    is_up_ = true;
    up_since_ = now();
  }
  if (line.starts_with("starting Coney") || line.starts_with("stopped")) is_up_ = false;
  if (line.find("needs an empty one") != std::string_view::npos) was_told_to_erase_ = true;
  if (line.find("replica contradicts") != std::string_view::npos) was_contradicted_ = true;
  if (line.starts_with("starting Coney")) asks_for_restart_ = has_used_detour_ = false;
  if (line.find("lost: a segment file was missing") != std::string_view::npos)
    has_reported_missing_segment_ = true;
  if (line.find("but the inventory lists") != std::string_view::npos)
    has_reported_incomplete_file_ = true;
  if (line.find("lost its majority for good") != std::string_view::npos) has_taken_over_ = true;
  if (line.find("copies its missing messages") != std::string_view::npos)
    begun_copies_.emplace_back(now(), line);
  if (line.find("is reached through") != std::string_view::npos) has_used_detour_ = true;
  if (line.find("restart the node when") != std::string_view::npos) asks_for_restart_ = true;
}

bool Node::has_begun_copy(const std::string& queue, Time since) const {
  return std::ranges::any_of(begun_copies_, [&](const auto& copy) {
    return copy.first >= since && copy.second.contains(queue);
  });
}

int Node::main() {
  const std::string text =
      fmt::format("{}nodename = {}\nshards = {}\ndata_dir = /data\nnode_tags.zone = {}\n",
                  configuration_, name_, shards, name_.back() % 3);
  if (!restores.empty()) {
    const auto report = restore_backup(restores, load_config_text(text, {}).config);
    if (!report) violate(4, "a backup cannot be restored: {}", report.error().message);
    trace(Verbosity::kLogs, "{}", *report);
  }
  const LoadedConfig loaded = load_config_text(text, {.file = "rabbitmq.conf"});
  if (!loaded.ok()) os::scheduler().stop("the configuration: " + loaded.errors.front().message);
  StorageOptions storage = storage_;
  storage.boot_id = fmt::format("{} {}", name_, machine_.booted_at().count());
  ResourceProbe probe = system_resources();
  probe.used_memory = [] { return os::this_process().memory; };
  const std::optional<std::string> failure = management::run_node(loaded, storage, probe);
  if (failure) read_log(*failure);
  return failure ? 1 : 0;
}

void Node::start() {
  assert(!process_);
  listen_to_logs();  // A node that exits with a stalled shard stops the log, which all nodes share.
  machine_.power_on();
  is_wanted_ = true;
  is_up_ = false;
  ++starts_;
  os::Process& process = machine_.spawn([this] { return main(); });
  process_ = &process;
  os::scheduler().start(os::this_process(), [this, &process, number = starts_] {
    os::scheduler().running()->name = "service manager";
    process.await_end();
    if (!is_wanted_ || starts_ != number) return;
    note("{} has ended by itself, with exit code {}", name_, process.exit_code());
    is_up_ = false;
    sleep(2s);
    if (!is_wanted_ || starts_ != number) return;
    process_ = nullptr;
    start();
  });
}

void Node::went_down() {
  begun_copies_.clear();
  is_wanted_ = false;
  if (std::exchange(process_, nullptr)) down_since_ = now();
}

void Node::kill() {
  if (process_) process_->end(os::Process::kKilled);
  went_down();
}

void Node::cut_power() {
  has_lost_power = true;
  machine_.power_off();
  went_down();
}

void Node::stop() {
  is_wanted_ = false;
  process_->send_signal(SIGTERM);
  if (!ends_within(*process_, *this, 30s)) violate(10, "{} does not end after SIGTERM", name_);
  went_down();
}

void Node::install(std::string definitions) {
  definitions_ = std::move(definitions);
  os::Disk disk = os::system().empty_disk();
  disk.create("/definitions.json");
  disk.write(*disk.find("/definitions.json"), 0, definitions_);
  machine_.disk = disk.copy();
}

void Node::wipe() {
  note("wipes the disk of {}", name_);
  has_lost_data = true;
  was_told_to_erase_ = false;
  install(definitions_);
}

CommandResult Node::control(std::vector<std::string> words, const std::string& input) {
  const std::string command = fmt::format("coneyctl {}", fmt::join(words, " "));
  if (!machine_.is_on()) return {.code = -1};
  words.insert(words.begin(), {"--data-dir", "/data", "--timeout", "60", "--quiet"});
  std::istringstream in(input);
  std::ostringstream output, errors;
  const Time began = now();
  os::Process& process = machine_.spawn([&] {
    os::scheduler().running()->name = "coneyctl";
    return static_cast<int>(cli::run("coneyctl", words, {in, output, errors}));
  });
  if (!ends_within(process, *this, 75s)) violate(6, "'{}' at {} does not end", command, name_);
  CommandResult result{process.exit_code(), output.str(), errors.str()};
  std::ranges::replace(result.errors, '\n', ' ');
  note("at {}, {:.3f} s ago: {} -> {} {}", name_, seconds(now() - began), command, result.code,
       result.errors);
  return result;
}

HttpAnswer Node::request(std::string_view method, const std::string& path,
                         const boost::json::value& body) const {
  const int fd = connect_to(*this, 15672);
  if (fd < 0) return {};
  const std::shared_ptr<os::Descriptor> socket = os::this_process().find(fd);
  const std::string content = body.is_null() ? "" : boost::json::serialize(body);
  std::string unsent = fmt::format(
      "{} {} HTTP/1.0\r\nAuthorization: Basic Z3Vlc3Q6Z3Vlc3Q=\r\n"
      "Content-Type: application/json\r\nContent-Length: {}\r\n\r\n{}",
      method, path, content.size(), content);
  std::string received, piece(4096, '\0');
  const Time began = now();
  for (long count = 1; count > 0 || count == -EAGAIN;) {
    if (!unsent.empty()) {
      unsent.erase(0, static_cast<std::size_t>(std::max(socket->write(unsent), 0L)));
    }
    count = socket->read(piece);
    if (count > 0) received.append(piece, 0, static_cast<std::size_t>(count));
    if (count == -EAGAIN && !socket->waiters.wait(now() + 1s) &&
        now() > std::max(began, stalled.last_held()) + 75s) {
      violate(6, "{} does not answer {} {}", name_, method, path);
    }
  }
  ::close(fd);
  HttpAnswer answer = parse_answer(received);
  trace(method == "GET" ? Verbosity::kLogs : Verbosity::kSteps,
        "at {}, {:.3f} s ago: {} {} {} -> {} {:.300}", name_, seconds(now() - began), method, path,
        content, answer.status, boost::json::serialize(answer.body));
  return answer;
}

int connect_to(const Node& node, std::uint16_t port) {
  const auto socket = std::make_shared<os::Socket>(os::this_machine(), false);
  socket->is_blocking = false;
  socket->keeps_alive = true;  // It stands for the client's heartbeats.
  const int fd = os::this_process().add(socket);
  socket->connect({node.machine().address(), port});
  socket->waiters.wait(now() + 500ms);
  if (socket->remote()) return fd;
  ::close(fd);
  return -1;
}

}  // namespace coney::sim::cluster
