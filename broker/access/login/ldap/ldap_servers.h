#pragma once
// Connections to the LDAP servers, by libldap, and a pool of the unused ones. Referrals are not
// followed. libldap waits without a limit in places, such as a TLS handshake, so tick() shuts down
// the socket of a connection whose time is up. Any thread.

#include <list>
#include <memory>
#include <mutex>

#include "broker/access/login/ldap/ldap_query.h"
#include "broker/base/transport/server_socket.h"
#include "broker/config/login_config.h"

struct ldap;

namespace coney {

class LdapServers {
 public:
  class Session;

  // Checks the TLS files.
  static SetupResult<std::unique_ptr<LdapServers>> open(const LdapConfig& config);
  explicit LdapServers(LdapConfig config) : config_(std::move(config)) {}

  // Does not wait.
  void tick(Deadline now);

 private:
  struct Unbind {
    void operator()(::ldap* handle) const;
  };
  struct Link {
    std::size_t server = 0;
    FileDescriptor socket;  // A duplicate of the handle's socket, which libldap may close.
    std::unique_ptr<::ldap, Unbind> handle{};
    Deadline until{};  // While it is in use, its deadline; otherwise the end of its idle time.
    bool is_in_use = true;
  };
  using Links = std::list<Link>;

  std::optional<Links::iterator> take_idle();
  SetupResult<Links::iterator> connect(std::size_t server);
  std::optional<std::string> set_up(Link& link) const;
  void give_back(Links::iterator link, bool is_sound);
  std::vector<std::size_t> order_of_servers();

  const LdapConfig config_;
  std::mutex mutex_;  // Guards the list, each link's `until` and `is_in_use`, and failed_at_.
  Links links_;
  std::map<std::size_t, Deadline> failed_at_;
};

// One login or check, on one connection. It waits, so it is for the threads of a BackendRunner.
class LdapServers::Session final : public LdapDirectory {
 public:
  explicit Session(LdapServers& servers) : servers_(servers) {}
  Session(const Session&) = delete;
  Session& operator=(const Session&) = delete;
  ~Session() override;

  // Connects if necessary, and tries each server. An empty DN and password bind anonymously.
  // Returns false if the server refuses the credentials.
  SetupResult<bool> bind(const std::string& dn, const std::string& password);
  // REQUIRES: the last bind() has returned true.
  SetupResult<Found> search(const LdapSearch& search) override;

 private:
  SetupResult<bool> bind_here(const std::string& dn, const std::string& password);
  SetupError give_up(int code);

  LdapServers& servers_;
  std::optional<Links::iterator> link_;
};

}  // namespace coney
