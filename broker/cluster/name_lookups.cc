#include "broker/cluster/name_lookups.h"

#include <boost/asio/post.hpp>
#include <system_error>
#include <thread>

#include "persistence/thread_name.h"

namespace coney {

using boost::asio::ip::tcp;

NameLookups::NameLookups(boost::asio::io_context& context) : context_(context) {
  lifeline_->owner = this;
}

NameLookups::~NameLookups() {
  std::lock_guard lock(lifeline_->mutex);
  lifeline_->owner = nullptr;
}

void NameLookups::resolve(const std::string& host, std::uint16_t port, Then then) {
  boost::system::error_code is_a_name;
  const tcp::endpoint literal(boost::asio::ip::make_address(host, is_a_name), port);
  if (!is_a_name) {
    boost::asio::post(context_, [then = std::move(then), literal] { then({{}, {literal}}); });
    return;
  }
  const std::string service = std::to_string(port);
  const auto lookup = [host, service](tcp::resolver& resolver) {
    Found found;
    for (const auto& entry : resolver.resolve(host, service, found.error)) {
      found.endpoints.push_back(entry.endpoint());
    }
    return found;
  };
  start(host + " " + service, lookup, std::move(then));
}

void NameLookups::reverse(const boost::asio::ip::address& address, Then then) {
  const auto lookup = [address](tcp::resolver& resolver) {
    Found found;
    const auto entries = resolver.resolve(tcp::endpoint(address, 0), found.error);
    if (!entries.empty()) found.name = entries.begin()->host_name();
    return found;
  };
  start(address.to_string(), lookup, std::move(then));
}

void NameLookups::start(const std::string& key, Lookup lookup, Then then) {
  std::vector<Then>& waiting = pending_[key];
  waiting.push_back(std::move(then));
  if (waiting.size() > 1) return;
  try {
    std::thread([lifeline = lifeline_, key, lookup = std::move(lookup)] {
      name_this_thread("lookup");
      boost::asio::io_context own(1);
      tcp::resolver resolver(own);
      Found found = lookup(resolver);
      std::lock_guard lock(lifeline->mutex);
      if (lifeline->owner) lifeline->owner->finish(key, std::move(found));
    }).detach();
  } catch (const std::system_error&) {
    finish(key, {.error = boost::asio::error::try_again});  // The process has too many threads.
  }
}

void NameLookups::finish(const std::string& key, Found found) {
  boost::asio::post(context_, [this, key, found = std::move(found)] {
    const auto waiting = pending_.extract(key);
    for (const Then& then : waiting.mapped()) then(found);
  });
}

}  // namespace coney
