#include "tests/crash/process_broker.h"

#include <arpa/inet.h>
#include <fmt/format.h>
#include <signal.h>
#include <sys/socket.h>

#include <deque>
#include <random>
#include <thread>

#include "tests/bench/failure.h"
#include "tests/bench/socket.h"
#include "tests/integration/broker.h"
#include "tests/support/reserved_port.h"

namespace coney::crash {
namespace {

using namespace std::chrono_literals;

sockaddr_in loopback(std::uint16_t port) {
  sockaddr_in address{};
  address.sin_family = AF_INET;
  address.sin_port = htons(port);
  address.sin_addr.s_addr = htonl(INADDR_LOOPBACK);
  return address;
}

bool accepts(std::uint16_t port) {
  const bench::Socket socket(::socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0));
  const sockaddr_in address = loopback(port);
  return ::connect(socket.fd(), reinterpret_cast<const sockaddr*>(&address), sizeof address) == 0;
}

}  // namespace

std::uint16_t free_port() {
  static std::deque<test::ReservedPort> reserved;
  return reserved.emplace_back().number();
}

ProcessBroker::ProcessBroker(std::filesystem::path program, std::filesystem::path data_directory,
                             std::filesystem::path log, std::vector<std::string> settings)
    : program_(std::move(program)),
      data_directory_(std::move(data_directory)),
      log_(std::move(log)),
      settings_(std::move(settings)),
      port_(free_port()) {}

ProcessBroker::~ProcessBroker() = default;

void ProcessBroker::start() {
  begin();
  await_ready();
}

void ProcessBroker::start_and_kill(std::chrono::milliseconds later) {
  begin();
  std::this_thread::sleep_for(later);
  kill();
}

void ProcessBroker::kill() {
  end(SIGKILL);
}

void ProcessBroker::stop() {
  end(SIGTERM);
}

void ProcessBroker::save(const std::filesystem::path& directory) {
  std::filesystem::copy(data_directory_, directory, std::filesystem::copy_options::recursive);
}

void ProcessBroker::begin() {
  std::vector<std::string> words{program_.string(), "--data-dir", data_directory_.string(), "--set",
                                 fmt::format("listeners.tcp.default=127.0.0.1:{}", port_)};
  for (const std::string& setting : settings_) {
    words.emplace_back("--set");
    words.push_back(setting);
  }
  process_ = std::make_unique<test::BrokerProcess>(std::move(words), log_);
}

void ProcessBroker::await_ready() {
  const auto until = std::chrono::steady_clock::now() + 30s;
  while (!accepts(port_)) {
    if (const auto how = ended()) throw bench::Failure("the broker did not start: {}", *how);
    if (std::chrono::steady_clock::now() > until) throw bench::Failure("the broker is not ready");
    std::this_thread::sleep_for(2ms);
  }
}

void ProcessBroker::end(int signal) {
  if (!process_) return;
  process_->signal(signal);
  process_->wait();
  process_.reset();
}

std::optional<std::string> ProcessBroker::ended() {
  const std::optional<int> result = process_ ? process_->poll() : std::nullopt;
  if (!result) return std::nullopt;
  process_.reset();
  return *result < 0 ? fmt::format("killed by signal {}", -*result)
                     : fmt::format("exit code {}", *result);
}

}  // namespace coney::crash
