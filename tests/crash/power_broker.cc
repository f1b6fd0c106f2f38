#include "tests/crash/power_broker.h"

#include <thread>

#include "broker/config/config_loader.h"
#include "persistence/data_directory.h"
#include "tests/bench/failure.h"

namespace coney::crash {

PowerBroker::PowerBroker(std::filesystem::path data_directory,
                         const std::vector<std::string>& settings, std::uint64_t seed)
    : data_directory_(std::move(data_directory)), port_(free_port()), random_(seed) {
  LoadedConfig loaded =
      load_config_text("", {.file = "", .environment = {}, .overrides = settings});
  if (!loaded.ok()) throw bench::Failure("{}", loaded.errors.front().message);
  config_ = std::move(loaded.config);
  config_.node_name = config_.cluster_name = "coney@crash";
  config_.data_dir = data_directory_.string();
  config_.tcp_listeners = {{"default", "127.0.0.1", port_}};
  config_.shards = 2;
  replicates_ = config_.replicates_queues;
}

void PowerBroker::make_server() {
  // Small files, so that there is always one that ends, is moved out of or given back.
  StorageOptions storage;
  storage.files = &disk_;
  storage.boot_id = std::to_string(random_());
  storage.log_file_bytes = random_() % 2 == 0 ? 1 << 20 : 8 << 20;
  storage.segment_bytes = random_() % 2 == 0 ? 1 << 20 : 8 << 20;
  storage.queue_window = random_() % 2 == 0 ? 1 << 20 : 16 << 20;
  // Now and then a life without groups, whose queues leave them.
  if (replicates_) config_.replicates_queues = random_() % 4 != 0;
  server_.emplace(config_, system_resources(), storage);
}

void PowerBroker::start() {
  disk_.power_on();
  make_server();
  if (const auto failure = server_->start()) throw bench::Failure("no start: {}", *failure);
}

void PowerBroker::start_and_kill(std::chrono::milliseconds later) {
  disk_.power_on();
  make_server();
  std::thread doom([this, later, seed = loss()] {
    std::this_thread::sleep_for(later);
    disk_.power_off(seed);
  });
  (void)server_->start();  // as far as it comes
  doom.join();
  gone();
}

void PowerBroker::kill() {
  power_off();
}

void PowerBroker::stop() {
  server_.reset();
  power_off();
}

void PowerBroker::save(const std::filesystem::path& directory) {
  std::filesystem::copy(data_directory_, directory, std::filesystem::copy_options::recursive);
  const DataDirectoryPaths from(data_directory_), to(directory);
  disk_.copy(from.path(), to.path());
  disk_.copy(from.wal_path(), to.wal_path());
  disk_.copy(from.segments_path(), to.segments_path());
}

void PowerBroker::gone() {
  server_.reset();
}

// Nothing that was not synced stays, or some of it.
std::uint64_t PowerBroker::loss() {
  return random_() % 4 == 0 ? 0 : random_() | 1;
}

void PowerBroker::power_off() {
  disk_.power_off(loss());
}

}  // namespace coney::crash
