#include "broker/server/start_check.h"

#include <fmt/format.h>
#include <unistd.h>

#include <cerrno>
#include <cstring>
#include <filesystem>
#include <map>
#include <optional>

#include "broker/access/login/logins.h"
#include "broker/base/transport/listen_socket.h"
#include "broker/base/transport/tls_context.h"
#include "broker/bridge/bridge_plan.h"
#include "broker/cluster/joining.h"
#include "broker/config/tls_options.h"
#include "broker/server/initial_definitions.h"
#include "broker/server/listener_plan.h"
#include "broker/topology/topology.h"
#include "persistence/definitions/definition_store.h"
#include "persistence/directory/data_directory.h"
#include "persistence/recovery/missing_definitions.h"

namespace coney {
namespace {

namespace fs = std::filesystem;

// Of a topology that is thrown away.
class NoShards final : public TopologySink {
 public:
  void publish(const CatalogUpdatePtr&) override {}
  void answer(ConnectionId, TopologyAnswer) override {}
  void retire(QueueId) override {}
};

class StartCheck {
 public:
  explicit StartCheck(LoadedConfig& loaded) : loaded_(loaded), config_(loaded.config) {}

  void run() {
    const ManagementConfig& management = config_.management;
    check_data_directory();
    check_definitions();
    if (const auto logins = Logins::open(config_.logins); !logins)
      fail("auth_backends", logins.error().reason);
    check_cluster();
    if (const auto fault = check_static_shovels(config_)) fail("shovel.static", *fault);
    if (!config_.tls_listeners.empty()) check_tls("ssl_options", config_.tls);
    if (management.tls_listener) check_tls("management", management.tls);
    if (management.prometheus_tls_listener) check_tls("prometheus", management.prometheus_tls);
    for (const Listener& listener : config_.tcp_listeners) check("listeners.tcp", listener);
    for (const Listener& listener : config_.tls_listeners) check("listeners.ssl", listener);
    // Without the default ones the broker starts all the same.
    const ManagementConfig defaults;
    if (management.tcp && management.tcp != defaults.tcp) check("management", *management.tcp);
    if (management.tls_listener) check("management", *management.tls_listener);
    if (management.prometheus && management.prometheus != defaults.prometheus) {
      check("prometheus", *management.prometheus);
    }
    if (management.prometheus_tls_listener) {
      check("prometheus", *management.prometheus_tls_listener);
    }
    check_other_protocols();
  }

 private:
  // `key` or the beginning of several.
  Diagnostic about(std::string_view key, std::string_view message) const {
    std::string where;
    for (const AppliedSetting& setting : loaded_.settings) {
      if (std::string_view(setting.key).starts_with(key)) where = setting.where;
    }
    return {std::move(where), fmt::format("{}: {}", key, message)};
  }
  void fail(std::string_view key, std::string_view message) {
    loaded_.errors.push_back(about(key, message));
  }

  void check_data_directory() {
    const fs::path directory(config_.data_dir);
    std::error_code error;
    if (fs::exists(directory / "format", error)) {
      const auto found = DataDirectory::inspect(directory);
      if (!found) fail("data_dir", found.error().message);
      const auto missing =
          find_missing_definitions(real_file_system(), DataDirectoryPaths(directory));
      if (missing) fail("data_dir", missing->message);
    }
    if (error == std::errc::filename_too_long) return fail("data_dir", error.message());
    fs::path nearest = fs::absolute(directory, error);
    while (!fs::exists(nearest, error) && nearest.has_relative_path()) {
      nearest = nearest.parent_path();
    }
    if (!fs::is_directory(nearest, error)) {
      fail("data_dir", nearest.string() + " is not a directory");
    } else if (::access(nearest.c_str(), W_OK) != 0) {
      fail("data_dir", fmt::format("{}: {}", nearest.string(), std::strerror(errno)));
    }
  }

  void check_cluster() {
    const DataDirectoryPaths data(config_.data_dir);
    if (const auto fault = check_discovery(config_, data)) fail("cluster_formation", *fault);
    if (config_.cluster.secret.empty()) return;
    const auto place = place_of(config_);
    place ? check("cluster", {"", place->listen_host, place->port})
          : fail("cluster.ssl_options", place.error().reason);
    if (std::error_code error; !fs::exists(data.cluster_path(), error)) return;
    const auto name = MemberStore::read_fixed_name(data.cluster_path());
    if (!name) return fail("data_dir", name.error().message);
    if (const auto fault = check_node_name(config_, *name)) fail("nodename", *fault);
  }

  // On top of what the data directory has: vhosts and users that the files speak of.
  void check_definitions() {
    NoShards sink;
    Topology topology(nullptr, 1, sink);
    if (const auto directory = DataDirectory::inspect(config_.data_dir)) {
      const auto stored = DefinitionStore::read(directory->definitions_path());
      std::error_code error;
      if (!stored && fs::exists(directory->definitions_path(), error))
        fail("data_dir", stored.error().message);
      if (stored && topology.import(stored->definitions)) return;
    }
    topology.set_vhost_defaults(config_.vhost_defaults);
    topology.set_object_limits(config_.object_limits);
    const auto warn = [this](const std::string& source, const std::vector<std::string>& warnings) {
      for (const std::string& each : warnings) loaded_.warnings.push_back({source, each});
    };
    if (const auto fault = add_initial_definitions(config_, topology, warn))
      fail(config_.load_definitions.empty() ? "definitions" : "load_definitions", *fault);
  }

  // The node starts without these listeners, so their faults are warnings.
  void check_other_protocols() {
    std::vector<Diagnostic> errors = std::exchange(loaded_.errors, {});
    for (const PlannedListener& plan : plan_listeners(config_)) {
      if (plan.is_essential()) continue;
      if (plan.tls) check_tls(plan.key, *plan.tls);
      check(plan.key, plan.listener);
    }
    for (Diagnostic& fault : std::exchange(loaded_.errors, std::move(errors))) {
      loaded_.warnings.push_back({fault.where, fault.message + "; the listener stays closed"});
    }
  }

  void check_tls(std::string_view key, const TlsConfig& tls) {
    const auto context = TlsContext::load(tls_options(tls));
    if (!context) fail(key, context.error().reason);
  }

  // A port that is in use may be so by the very broker that has this configuration.
  void check(std::string_view key, const Listener& listener) {
    const auto endpoint = Endpoint::make(listener.host, listener.port);
    if (!endpoint) return fail(key, endpoint.error().reason);
    const auto sockets = ListenSocket::open(*endpoint, {}, 1);
    if (!sockets && !sockets.error().is_taken) return fail(key, sockets.error().reason);
    if (!sockets) loaded_.warnings.push_back(about(key, sockets.error().reason));
    const auto [other, is_new] = ports_.try_emplace(listener.port, key, listener.host);
    const bool meets = listener.host.empty() || other->second.second.empty() ||
                       listener.host == other->second.second;
    if (is_new || listener.port == 0 || !meets) return;
    fail(key, fmt::format("port {} is also used by {}", listener.port, other->second.first));
  }

  LoadedConfig& loaded_;
  const Config& config_;
  std::map<std::uint16_t, std::pair<std::string, std::string>> ports_;  // whose, at which address
};

}  // namespace

void check_start(LoadedConfig& loaded) {
  StartCheck(loaded).run();
}

}  // namespace coney
