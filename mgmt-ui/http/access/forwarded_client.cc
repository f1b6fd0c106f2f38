#include "mgmt-ui/http/access/forwarded_client.h"

#include <algorithm>
#include <boost/algorithm/string/predicate.hpp>

#include "broker/base/transport/trusted_sources.h"

namespace coney::management {
namespace {

// The addresses that a header names, the nearest proxy's entry last.
using Hops = std::vector<std::string_view>;

std::string_view without_padding(std::string_view text) {
  constexpr std::string_view kPadding = " \t\"";
  text.remove_prefix(std::min(text.find_first_not_of(kPadding), text.size()));
  return text.substr(0, text.find_last_not_of(kPadding) + 1);
}

// Removes the last item of a list and returns it. Reading from the end keeps a quote that a client
// has left open from swallowing the proxy's entry.
std::string_view take_last_item(std::string_view& list, char separator) {
  std::size_t start = list.size();
  for (bool is_quoted = false; start != 0 && (is_quoted || list[start - 1] != separator); --start) {
    const bool is_escaped = is_quoted && start > 1 && list[start - 2] == '\\';
    if (list[start - 1] == '"' && !is_escaped) is_quoted = !is_quoted;
  }
  const std::string_view item = list.substr(start);
  list = list.substr(0, start == 0 ? 0 : start - 1);
  return item;
}

std::string_view for_parameter_of(std::string_view element) {
  while (!element.empty()) {
    const std::string_view pair = without_padding(take_last_item(element, ';'));
    if (boost::istarts_with(pair, "for=")) return without_padding(pair.substr(4));
  }
  return {};
}

Hops hops_in(const Request& request, std::string_view header,
             std::string_view (*address_in)(std::string_view)) {
  Hops hops;
  for (const auto& [name, value] : request.headers) {
    if (name != header) continue;
    const auto earlier = std::ssize(hops);
    for (std::string_view list = value; !list.empty();)
      hops.push_back(address_in(take_last_item(list, ',')));
    std::reverse(hops.begin() + earlier, hops.end());
  }
  return hops;
}

// The address may have a port, and an IPv6 address may have brackets.
std::optional<SocketAddress> address_of_hop(std::string_view hop) {
  if (hop.starts_with('[')) return SocketAddress::parse(hop.substr(1, hop.find(']') - 1), 0);
  const bool has_port = std::ranges::count(hop, ':') == 1;
  return SocketAddress::parse(has_port ? hop.substr(0, hop.find(':')) : hop, 0);
}

// The loopback address of another machine would pass for this machine's.
SocketAddress first_untrusted(SocketAddress sender, const Hops& hops,
                              const TrustedSources& trusted) {
  for (auto hop = hops.rbegin(); hop != hops.rend() && trusted.contains(sender); ++hop) {
    const auto named = address_of_hop(*hop);
    if (!named || (named->is_loopback() && !sender.is_loopback())) break;
    sender = *named;
  }
  return sender;
}

}  // namespace

Peer forwarded_client(const Request& request, std::span<const Network> trusted) {
  const Hops usual = hops_in(request, "x-forwarded-for", without_padding);
  const Hops standard = hops_in(request, "forwarded", for_parameter_of);
  const auto sender = SocketAddress::parse(request.peer.address, 0);
  if (!sender || (usual.empty() && standard.empty())) return request.peer;
  TrustedSources proxies;
  for (const Network& network : trusted) proxies.add(network.address, network.prefix_bits);
  const SocketAddress client = first_untrusted(*sender, usual.empty() ? standard : usual, proxies);
  // A proxy that writes one of the headers passes the other on as the client has written it.
  if (!standard.empty() && client != first_untrusted(*sender, standard, proxies))
    return request.peer;
  return {.address = client.host(), .proxy = request.peer.address};
}

}  // namespace coney::management
