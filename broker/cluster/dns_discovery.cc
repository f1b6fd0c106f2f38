#include "broker/cluster/dns_discovery.h"

#include <algorithm>
#include <set>

#include "broker/cluster/listen.h"

namespace coney {
namespace {

std::string first_labels(const std::string& host, std::ptrdiff_t dots) {
  std::size_t end = host.find('.');
  for (; dots != 0 && end != host.npos; --dots) end = host.find('.', end + 1);
  return host.substr(0, end);
}

}  // namespace

std::vector<std::string> DnsDiscovery::nodes() {
  context_.restart();
  context_.poll();
  lookups_.resolve(host_, 0, [this](const NameLookups::Found& found) { take_addresses(found); });
  return node_names_like(node_name_, names_);
}

void DnsDiscovery::take_addresses(const NameLookups::Found& found) {
  trouble_ = found.error ? found.error.message() : "";
  if (found.error) return;
  std::map<std::string, std::string> earlier = std::exchange(names_, {});
  for (const auto& endpoint : found.endpoints) {
    const std::string address = endpoint.address().to_string();
    names_[address] = earlier[address];
    lookups_.reverse(endpoint.address(), [this, address](const NameLookups::Found& named) {
      const auto known = names_.find(address);
      if (known != names_.end() && !named.error && named.name != address)
        known->second = named.name;
    });
  }
}

std::vector<std::string> node_names_like(const std::string& node_name,
                                         const std::map<std::string, std::string>& names) {
  const std::string own = host_of(node_name);
  const std::string prefix = node_name.substr(0, node_name.size() - own.size());
  boost::system::error_code is_a_name;
  boost::asio::ip::make_address(own, is_a_name);
  // If this node has its full name, so have the others, and their domains may differ in length.
  const bool is_full =
      std::ranges::any_of(names, [&](const auto& each) { return each.second == own; });
  std::set<std::string> nodes;
  for (const auto& [address, name] : names) {
    if (!is_a_name) {
      nodes.insert(prefix + address);
    } else if (!name.empty()) {
      nodes.insert(prefix + (is_full ? name : first_labels(name, std::ranges::count(own, '.'))));
    }
  }
  return {nodes.begin(), nodes.end()};
}

}  // namespace coney
