#include "broker/config/loader/rabbitmq_data.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <array>
#include <filesystem>
#include <set>

namespace coney {
namespace {

bool is_folder_of_rabbitmq(const std::filesystem::path& folder) {
  constexpr std::array kSigns{"msg_stores/vhosts", "schema.DAT", "cluster_nodes.config",
                              "nodes_running_at_shutdown", "node-type.txt"};
  std::error_code ignored;
  return std::ranges::any_of(
      kSigns, [&](const char* sign) { return std::filesystem::exists(folder / sign, ignored); });
}

// RabbitMQ names a node's folder after the node, unless RABBITMQ_MNESIA_DIR is set.
void add_folders_of_rabbitmq(const std::filesystem::path& base, std::set<std::string>& found) {
  if (is_folder_of_rabbitmq(base)) found.insert(base.string());
  std::error_code error;
  for (std::filesystem::directory_iterator each(base, error), end; !error && each != end;
       each.increment(error)) {
    const bool has_node_name = each->path().filename().string().contains('@');
    if (has_node_name && is_folder_of_rabbitmq(each->path())) found.insert(each->path().string());
  }
}

}  // namespace

std::vector<std::string> find_rabbitmq_data(const Config& config, const Environment& environment) {
  if (config.ignores_rabbitmq_data || config.data_dir.empty()) return {};
  const std::string volume = variable_in(environment, "CONEY_VOLUME");
  std::set<std::string> found;
  for (const std::string& base :
       {config.data_dir, config.data_dir + "/..", config.data_dir + "/mnesia",
        variable_in(environment, "RABBITMQ_MNESIA_BASE"),
        volume.empty() ? volume : volume + "/mnesia"}) {
    if (base.empty()) continue;
    std::error_code error;
    const auto path = std::filesystem::weakly_canonical(base, error);
    if (!error) add_folders_of_rabbitmq((path / "").parent_path(), found);
  }
  return {found.begin(), found.end()};
}

std::optional<std::string> check_first_start_beside_rabbitmq(const Config& config) {
  const bool makes_guest = config.defaults.user == "guest" && config.defaults.password == "guest" &&
                           config.load_definitions.empty() && config.definitions_url.empty();
  const bool is_remote = std::ranges::count(config.loopback_users, "guest") == 0;
  if (config.rabbitmq_data.empty() || !makes_guest || !is_remote) return std::nullopt;
  return fmt::format(
      "RabbitMQ's data is in {}, and Coney does not read it. The node would start empty, and "
      "remote clients could log in as 'guest' with the default password. Set default_user and "
      "default_pass, and move in as docs/moving.md describes. To start empty on purpose, set "
      "ignore_rabbitmq_data = true",
      fmt::join(config.rabbitmq_data, ", "));
}

}  // namespace coney
