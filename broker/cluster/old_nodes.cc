#include "broker/cluster/old_nodes.h"

#include <boost/asio/connect.hpp>

#include "broker/cluster/listen.h"

namespace coney {

using boost::asio::ip::tcp;

void OldNodes::linked(const LinkGreeting& greeting) {
  if (greeting.version < link_version::kEncryption) {
    old_.insert(node_of(greeting.member));
  } else {
    forget(node_of(greeting.member));
  }
}

bool OldNodes::is_old(const NodeRecord& node) {
  if (old_.contains(node.number)) return true;
  const auto now = std::chrono::steady_clock::now();
  if (now >= next_probe_[node.number]) {
    next_probe_[node.number] = now + std::chrono::seconds(1);
    probe(node);
  }
  return false;
}

void OldNodes::probe(const NodeRecord& node) {
  const auto socket = std::make_shared<tcp::socket>(context_);
  const auto connected = [this, socket](const auto& error, const auto&) {
    if (error) return;
    LinkOwner& owner = *this;
    const auto link = std::make_shared<Link>(std::move(*socket), owner, place_,
                                             LinkGreeting{.lane = kJoinLane}, true);
    probes_.insert(link);
    link->start();
  };
  lookups_.resolve(host_of(node.name), place_.port_of(node.name),
                   [socket, connected](const auto& found) {
                     if (!found.error)
                       boost::asio::async_connect(*socket, found.endpoints, connected);
                   });
}

void OldNodes::tick() {
  for (const auto& link : std::set(probes_)) link->tick();
}

bool OldNodes::link_opened(const std::shared_ptr<Link>& link) {
  // A node that is still looking for its cluster has no number.
  if (node_of(link->peer().member) != NodeNumber{}) linked(link->peer());
  return false;
}

void OldNodes::link_closed(Link& link, const std::string& /*reason*/) {
  probes_.erase(link.shared_from_this());
}

}  // namespace coney
