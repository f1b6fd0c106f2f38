#include "broker/shard/stream_addresses.h"

#include <utility>

namespace coney {

StreamAddress configured_address(const StreamConfig& config, bool is_tls, StreamAddress fallback) {
  if (!config.advertised_host.empty()) fallback.host = config.advertised_host;
  if (is_tls && !config.advertised_tls_host.empty()) fallback.host = config.advertised_tls_host;
  const std::uint16_t port = is_tls ? config.advertised_tls_port : config.advertised_port;
  if (port != 0) fallback.port = port;
  return fallback;
}

StreamAddress StreamAddresses::of_this_node(const StreamConfig& config, bool is_tls,
                                            const SocketAddress& reached) const {
  const std::lock_guard lock(mutex_);
  const std::optional<StreamAddress>& shared = own_.of(is_tls);
  if (has_other_nodes_ && shared) return *shared;
  return configured_address(config, is_tls, {reached.host(), reached.port()});
}

std::optional<StreamAddress> StreamAddresses::of_other_node(NodeNumber node, bool is_tls) const {
  const std::lock_guard lock(mutex_);
  const auto found = others_.find(node);
  return found == others_.end() ? std::nullopt : found->second.of(is_tls);
}

AdvertisedAddresses StreamAddresses::own() const {
  const std::lock_guard lock(mutex_);
  return own_;
}

void StreamAddresses::set_own(AdvertisedAddresses addresses) {
  const std::lock_guard lock(mutex_);
  own_ = std::move(addresses);
}

void StreamAddresses::set_other(NodeNumber node, AdvertisedAddresses addresses) {
  const std::lock_guard lock(mutex_);
  others_[node] = std::move(addresses);
}

void StreamAddresses::set_has_other_nodes(bool has_other_nodes) {
  const std::lock_guard lock(mutex_);
  has_other_nodes_ = has_other_nodes;
}

}  // namespace coney
