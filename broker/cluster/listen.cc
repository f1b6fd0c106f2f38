#include "broker/cluster/listen.h"

namespace coney {

using boost::asio::ip::tcp;

std::optional<std::string> listen_for_links(tcp::acceptor& acceptor, const std::string& host,
                                            std::uint16_t port) {
  boost::system::error_code error;
  tcp::endpoint place(tcp::v6(), port);
  if (!host.empty()) {
    tcp::resolver resolver(acceptor.get_executor());
    const auto found = resolver.resolve(host, std::to_string(port), error);
    if (!error && !found.empty()) place = found.begin()->endpoint();
  }
  if (!error) acceptor.open(place.protocol(), error);
  if (error && host.empty()) {  // The machine has no IPv6.
    place = tcp::endpoint(tcp::v4(), port);
    acceptor.open(place.protocol(), error);
  }
  if (!error) acceptor.set_option(tcp::acceptor::reuse_address(true), error);
  if (!error) acceptor.bind(place, error);
  if (!error) acceptor.listen(boost::asio::socket_base::max_listen_connections, error);
  if (!error) return std::nullopt;
  return "cannot listen for links between nodes on " + (host.empty() ? "port" : host) + " " +
         std::to_string(port) + ": " + error.message() +
         (error == boost::asio::error::address_in_use
              ? "; nodes that share an address need cluster.node_port"
              : "");
}

}  // namespace coney
