#include "tests/integration/broker.h"

#include <fcntl.h>
#include <signal.h>
#include <sys/prctl.h>
#include <sys/wait.h>
#include <unistd.h>

#include <stdexcept>
#include <utility>

#include "broker/base/log/log.h"
#include "broker/base/transport/file_descriptor.h"
#include "broker/server/memory_monitor.h"

namespace coney::test {
namespace {

pid_t fork_child() {
  const pid_t pid = ::fork();
  if (pid < 0) throw std::runtime_error("fork");
  if (pid == 0) ::prctl(PR_SET_PDEATHSIG, SIGKILL);
  return pid;
}

int result_of(int status) {
  return WIFEXITED(status) ? WEXITSTATUS(status) : -WTERMSIG(status);
}

// The child's life: the ports go into the pipe as soon as it listens.
[[noreturn]] void serve(Config config, std::optional<std::uint64_t> headroom,
                        const StorageOptions& storage, StatsReceiver* statistics, int pipe) {
  block_signals();
  config.log.console = false;
  log::start(config.log);
  if (headroom) config.memory_high_watermark.absolute = resident_memory() + *headroom;
  Server server(std::move(config), system_resources(), storage);
  if (statistics) server.tell_stats_to(*statistics);
  if (server.start()) ::_exit(1);
  for (const Endpoint& endpoint : server.endpoints()) {
    if (::write(pipe, &endpoint.port, sizeof endpoint.port) < 0) ::_exit(1);
  }
  ::close(pipe);
  server.run();
  log::stop();
  ::_exit(0);
}

}  // namespace

Config broker_config(const std::filesystem::path& data_directory) {
  Config config;
  config.node_name = config.cluster_name = "rabbit@test";
  config.data_dir = data_directory.string();
  config.tcp_listeners = {{"default", "127.0.0.1", 0}};
  config.shards = 2;
  return config;
}

LocalBroker::LocalBroker(const std::filesystem::path& data_directory)
    : LocalBroker(broker_config(data_directory)) {}

LocalBroker::LocalBroker(const Config& config, ResourceProbe probe, const StorageOptions& storage,
                         StatsReceiver* statistics)
    : server_(config, std::move(probe), storage) {
  if (statistics) server_.tell_stats_to(*statistics);
  if (auto failure = server_.start()) throw std::runtime_error(*failure);
}

BrokerProcess::BrokerProcess(Config config, std::optional<std::uint64_t> headroom,
                             const StorageOptions& storage, StatsReceiver* statistics) {
  int ends[2];
  if (::pipe(ends) != 0) throw std::runtime_error("pipe");
  FileDescriptor reading(ends[0]), writing(ends[1]);
  pid_ = fork_child();
  if (pid_ == 0) serve(std::move(config), headroom, storage, statistics, writing.release());
  writing.reset();
  std::uint16_t port;
  while (::read(reading.get(), &port, sizeof port) == sizeof port) ports_.push_back(port);
  if (ports_.empty()) throw std::runtime_error("the broker's process did not start");
}

BrokerProcess::BrokerProcess(std::vector<std::string> command, const std::filesystem::path& log) {
  std::vector<char*> arguments;
  for (std::string& word : command) arguments.push_back(word.data());
  arguments.push_back(nullptr);
  pid_ = fork_child();
  if (pid_ > 0) return;
  const int out = ::open(log.c_str(), O_WRONLY | O_CREAT | O_APPEND, 0600);
  ::dup2(out, STDOUT_FILENO);
  ::dup2(out, STDERR_FILENO);
  ::execv(arguments[0], arguments.data());
  ::_exit(127);
}

BrokerProcess::~BrokerProcess() {
  if (pid_ < 0) return;
  ::kill(pid_, SIGKILL);
  ::waitpid(pid_, nullptr, 0);
}

// After wait() there is nobody to signal: kill() would take -1 for every process of the machine.
void BrokerProcess::signal(int number) {
  if (pid_ <= 0) throw std::logic_error("the broker has ended");
  ::kill(pid_, number);
}

int BrokerProcess::wait() {
  int status = 0;
  ::waitpid(pid_, &status, 0);
  pid_ = -1;
  return result_of(status);
}

std::optional<int> BrokerProcess::poll() {
  int status = 0;
  if (pid_ < 0 || ::waitpid(pid_, &status, WNOHANG) != pid_) return std::nullopt;
  pid_ = -1;
  return result_of(status);
}

}  // namespace coney::test
