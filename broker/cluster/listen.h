#pragma once
// Opens the socket on which a node accepts links.

#include <boost/asio/ip/tcp.hpp>
#include <cstdint>
#include <optional>
#include <string>

namespace coney {

// An empty `host` means all addresses. Returns an error text on failure.
std::optional<std::string> listen_for_links(boost::asio::ip::tcp::acceptor& acceptor,
                                            const std::string& host, std::uint16_t port);

// Returns the host of a node name (rabbit@host).
inline std::string host_of(const std::string& node) {
  return node.substr(node.find('@') + 1);
}

}  // namespace coney
