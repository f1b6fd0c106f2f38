#include "broker/server/start_check.h"

#include <fmt/format.h>
#include <unistd.h>

#include <cerrno>
#include <cstring>
#include <filesystem>
#include <map>
#include <optional>

#include "broker/bridge/bridge_plan.h"
#include "broker/cluster/joining.h"
#include "broker/config/conf_reader.h"
#include "broker/definitions/definitions_file.h"
#include "broker/server/server.h"
#include "broker/topology/topology.h"
#include "broker/transport/listen_socket.h"
#include "broker/transport/tls_context.h"
#include "persistence/data_directory.h"
#include "persistence/definitions/definition_store.h"

namespace coney {
namespace {

namespace fs = std::filesystem;

// Of a topology that is thrown away.
class NoShards final : public TopologySink {
 public:
  void publish(std::shared_ptr<const Changes>) override {}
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
    if (const auto fault = check_discovery(config_, DataDirectoryPaths(config_.data_dir))) {
      fail("cluster_formation", *fault);
    }
    if (!config_.cluster.tls.certificate_file.empty())
      check_tls("cluster.ssl_options", config_.cluster.tls);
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
    }
    fs::path nearest = fs::absolute(directory, error);
    while (!fs::exists(nearest, error) && nearest.has_relative_path()) {
      nearest = nearest.parent_path();
    }
    if (::access(nearest.c_str(), W_OK) != 0) {
      fail("data_dir", fmt::format("{}: {}", nearest.string(), std::strerror(errno)));
    }
  }

  void check_definitions() {
    const std::string& path = config_.load_definitions;
    if (path.empty()) return;
    const FileText file = read_text_file(path);
    if (!file.error.empty()) {
      return fail("load_definitions", fmt::format("{}: {}", path, file.error));
    }
    auto read = parse_definitions(file.text);
    if (!read) {
      const JsonErrors errors = read.error();
      for (const auto& [pointer, message] : errors.all()) {
        fail("load_definitions",
             fmt::format("{}: {}{}", path, pointer.empty() ? "" : pointer + ": ", message));
      }
      return;
    }
    if (auto fault = import(read->definitions)) {
      fail("load_definitions", fmt::format("{}: {}", path, *fault));
    }
  }

  // On top of what the data directory has: vhosts and users that the file speaks of.
  std::optional<std::string> import(const Definitions& definitions) const {
    NoShards sink;
    Topology topology(nullptr, 1, sink);
    if (const auto directory = DataDirectory::inspect(config_.data_dir)) {
      const auto stored = DefinitionStore::read(directory->definitions_path());
      if (stored && topology.import(stored->definitions)) return std::nullopt;
    }
    return topology.import(definitions);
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
