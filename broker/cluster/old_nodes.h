#pragma once
// Knows which nodes of the cluster run 0.2.0 and cannot encrypt their links. In their handshake the
// node that accepts proves the secret first, which lets any caller guess it offline. So a node
// answers that handshake only after it has called such a node itself and has seen its proof. Used
// on the mesh's thread.

#include <boost/asio/io_context.hpp>
#include <boost/asio/ip/tcp.hpp>
#include <chrono>
#include <map>
#include <memory>
#include <set>
#include <string>

#include "broker/cluster/link.h"
#include "broker/cluster/name_lookups.h"
#include "persistence/definitions/records.h"

namespace coney {

class OldNodes final : private LinkOwner {
 public:
  OldNodes(boost::asio::io_context& context, NameLookups& lookups, const LinkSettings& place)
      : context_(context), lookups_(lookups), place_(place) {}

  // Records the version of an authenticated greeting.
  void linked(const LinkGreeting& greeting);
  void forget(NodeNumber node) { old_.erase(node); }
  bool any() const { return !old_.empty(); }
  // If the node is not known to be old, returns false and dials the node to find out.
  bool is_old(const NodeRecord& node);
  // Call it a few times a second.
  void tick();

 private:
  void probe(const NodeRecord& node);
  bool admits_old_handshake(const LinkGreeting&) override { return false; }
  bool link_opened(const std::shared_ptr<Link>& link) override;
  void link_closed(Link& link, const std::string& reason) override;
  void link_received(Link&, Payload) override {}

  boost::asio::io_context& context_;
  NameLookups& lookups_;
  const LinkSettings& place_;
  std::set<NodeNumber> old_;
  std::map<NodeNumber, std::chrono::steady_clock::time_point> next_probe_;
  std::set<std::shared_ptr<Link>> probes_;
};

}  // namespace coney
