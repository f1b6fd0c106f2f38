#include "tests/property/broker/queue/storage/simulated_broker.h"

#include <stdexcept>

#include "broker/config/loader/config_loader.h"
#include "tests/sim/system/system.h"

namespace coney {
namespace {

using namespace std::chrono_literals;
namespace os = sim::os;

constexpr std::uint16_t kPort = 5672;

Config configuration(const std::filesystem::path& directory) {
  Config config = load_config_text("loopback_users = none", {.file = "rabbitmq.conf"}).config;
  config.node_name = config.cluster_name = "coney@test";
  config.data_dir = directory.string();
  config.shards = SimulatedBroker::kShards;
  return config;
}

StorageOptions without_reboots(StorageOptions options) {
  options.boot_id = "the only boot";
  return options;
}

}  // namespace

std::filesystem::path fresh_directory() {
  static unsigned count = 0;
  std::filesystem::path path = "/" + std::to_string(++count);
  std::filesystem::create_directory(path);
  return path;
}

SimulatedBroker::SimulatedBroker(const std::filesystem::path& directory, StorageOptions options)
    : server_(configuration(directory), system_resources(), without_reboots(std::move(options))) {
  if (const auto failure = server_.start()) throw std::runtime_error(*failure);
}

FileDescriptor SimulatedBroker::connect() {
  const auto socket = std::make_shared<os::Socket>(os::this_machine(), false);
  socket->is_blocking = false;
  FileDescriptor descriptor(os::this_process().add(socket));
  socket->connect({os::this_machine().address(), kPort});
  socket->waiters.wait();
  return descriptor;
}

bool SimulatedBroker::poll() {
  const std::uint64_t before = os::this_process().slices();
  os::scheduler().sleep(100us);
  return os::this_process().slices() > before + 1;
}

void SimulatedBroker::tick() {
  os::scheduler().sleep(250ms);
}

}  // namespace coney
