#pragma once
// Looks up host names, each on a thread of its own. Asio's resolver has one thread for all names
// and waits for it at the end, so one slow name would hold up the others, and the node's exit.
// Used on the thread that runs the io_context.

#include <boost/asio/io_context.hpp>
#include <boost/asio/ip/tcp.hpp>
#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <mutex>
#include <string>
#include <vector>

namespace coney {

class NameLookups {
 public:
  struct Found {
    boost::system::error_code error{};
    std::vector<boost::asio::ip::tcp::endpoint> endpoints{};
    std::string name{};  // From reverse().
  };
  using Then = std::function<void(const Found&)>;

  // REQUIRES: the context does not run after this object is destroyed.
  explicit NameLookups(boost::asio::io_context& context);
  ~NameLookups();  // Abandons the pending lookups.
  NameLookups(const NameLookups&) = delete;
  NameLookups& operator=(const NameLookups&) = delete;

  // Both call `then` later, from the context. Equal lookups that overlap share one thread.
  void resolve(const std::string& host, std::uint16_t port, Then then);
  // Finds the address itself, as text, if the address has no name.
  void reverse(const boost::asio::ip::address& address, Then then);

 private:
  struct Lifeline {
    std::mutex mutex;
    NameLookups* owner = nullptr;  // Null after its destruction; guarded by mutex.
  };
  using Lookup = std::function<Found(boost::asio::ip::tcp::resolver&)>;

  void start(const std::string& key, Lookup lookup, Then then);
  void finish(const std::string& key, Found found);  // Any thread.

  boost::asio::io_context& context_;
  const std::shared_ptr<Lifeline> lifeline_ = std::make_shared<Lifeline>();
  std::map<std::string, std::vector<Then>> pending_;
};

}  // namespace coney
