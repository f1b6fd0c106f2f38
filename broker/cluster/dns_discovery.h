#pragma once
// Finds the nodes of a cluster by the addresses of one host name, and the names of those addresses.
// Used by one thread, which it never blocks.

#include <boost/asio/io_context.hpp>
#include <map>
#include <string>
#include <vector>

#include "broker/cluster/name_lookups.h"

namespace coney {

class DnsDiscovery {
 public:
  DnsDiscovery(std::string host, std::string node_name)
      : host_(std::move(host)), node_name_(std::move(node_name)) {}

  // Returns the nodes that are known so far, and starts the next round of lookups.
  std::vector<std::string> nodes();
  // Why the host name has no addresses; empty if it has some.
  const std::string& trouble() const { return trouble_; }

 private:
  void take_addresses(const NameLookups::Found& found);

  const std::string host_, node_name_;
  std::string trouble_ = "the name server does not answer";
  std::map<std::string, std::string> names_;  // By address; empty until the name is known.
  boost::asio::io_context context_{1};
  NameLookups lookups_{context_};
};

// Turns addresses and their names into node names of the same form as `node_name`: with an address,
// or with as many parts of the domain. Pure.
std::vector<std::string> node_names_like(const std::string& node_name,
                                         const std::map<std::string, std::string>& names);

}  // namespace coney
