#include "broker/access/login/ldap/ldap_servers.h"

#include <fcntl.h>
#include <fmt/format.h>
#include <fmt/ranges.h>
#include <ldap.h>
#include <openldap.h>
#include <sys/socket.h>

#include <algorithm>
#include <numeric>

#include "broker/access/login/ldap/tls_priorities.h"

namespace coney {
namespace {

// For this long, a server that has failed is tried last.
constexpr std::chrono::seconds kAvoidFor{30};
// A server that is down must leave a client's handshake the time to try the next one.
constexpr std::chrono::milliseconds kLongestConnect{3000};
constexpr const char* kSystemAuthorities = "/etc/ssl/certs/ca-certificates.crt";

// Makes the process's one TLS context, in place of what ldap.conf says. A context for each
// connection would not do, because libldap leaks 8 KB with each context that has priorities.
bool set_up_tls(const TlsConfig& tls) {
  const bool verifies = tls.verify == TlsConfig::Verify::kPeer;
  const int demand = verifies ? LDAP_OPT_X_TLS_HARD : LDAP_OPT_X_TLS_NEVER, as_server = 0;
  const auto set_text = [](int option, const std::string& text) {
    return ldap_set_option(nullptr, option, text.empty() ? nullptr : text.c_str()) ==
           LDAP_OPT_SUCCESS;
  };
  const bool needs_system = verifies && tls.ca_certificate_file.empty();
  return ldap_set_option(nullptr, LDAP_OPT_X_TLS_REQUIRE_CERT, &demand) == LDAP_OPT_SUCCESS &&
         set_text(LDAP_OPT_X_TLS_CIPHER_SUITE, tls_priorities(tls)) &&
         set_text(LDAP_OPT_X_TLS_CACERTDIR, "") &&
         set_text(LDAP_OPT_X_TLS_CACERTFILE,
                  needs_system ? kSystemAuthorities : tls.ca_certificate_file) &&
         set_text(LDAP_OPT_X_TLS_CERTFILE, tls.certificate_file) &&
         set_text(LDAP_OPT_X_TLS_KEYFILE,
                  tls.key_file.empty() ? tls.certificate_file : tls.key_file) &&
         ldap_set_option(nullptr, LDAP_OPT_X_TLS_NEWCTX, &as_server) == LDAP_OPT_SUCCESS;
}

std::vector<std::string> values_in(LDAP* handle, LDAPMessage* entry, const std::string& attribute) {
  std::vector<std::string> values;
  if (attribute.empty()) {
    char* const dn = ldap_get_dn(handle, entry);
    if (dn) values.emplace_back(dn);
    ldap_memfree(dn);
  } else if (berval** const all = ldap_get_values_len(handle, entry, attribute.c_str())) {
    for (berval** each = all; *each; ++each) values.emplace_back((*each)->bv_val, (*each)->bv_len);
    ldap_value_free_len(all);
  }
  return values;
}

bool is_refusal(int code) {
  constexpr std::array kRefusals{LDAP_INVALID_CREDENTIALS,  LDAP_INVALID_DN_SYNTAX,
                                 LDAP_NO_SUCH_OBJECT,       LDAP_INAPPROPRIATE_AUTH,
                                 LDAP_CONSTRAINT_VIOLATION, LDAP_UNWILLING_TO_PERFORM};
  return std::ranges::count(kRefusals, code) != 0;
}

bool has_nul(const std::string& text) {
  return text.find('\0') != text.npos;
}

}  // namespace

void LdapServers::Unbind::operator()(::ldap* handle) const {
  ldap_unbind_ext(handle, nullptr, nullptr);
}

// The first call of libldap also initializes it, which two threads must not do at once.
SetupResult<std::unique_ptr<LdapServers>> LdapServers::open(const LdapConfig& config) {
  LDAP* made = nullptr;
  if (ldap_initialize(&made, nullptr) != LDAP_SUCCESS) return SetupError{"cannot set libldap up"};
  const std::unique_ptr<LDAP, Unbind> handle(made);
  if ((config.uses_ssl || config.uses_starttls) && !set_up_tls(config.tls.files))
    return SetupError{
        "auth_ldap.ssl_options: cannot read the certificates or the key, or none of the cipher "
        "suites is supported"};
  return std::make_unique<LdapServers>(config);
}

void LdapServers::tick(Deadline now) {
  Links unused;
  const std::lock_guard lock(mutex_);
  for (auto each = links_.begin(); each != links_.end();) {
    const auto link = each++;
    if (now < link->until) continue;
    ::shutdown(link->socket.get(), SHUT_RDWR);
    if (!link->is_in_use) unused.splice(unused.end(), links_, link);
  }
}

std::optional<LdapServers::Links::iterator> LdapServers::take_idle() {
  const std::lock_guard lock(mutex_);
  const auto link = std::ranges::find(links_, false, &Link::is_in_use);
  if (link == links_.end()) return std::nullopt;
  link->is_in_use = true;
  link->until = Deadline::clock::now() + config_.timeout;
  return link;
}

std::vector<std::size_t> LdapServers::order_of_servers() {
  std::vector<std::size_t> order(config_.servers.size());
  std::iota(order.begin(), order.end(), 0);
  const std::lock_guard lock(mutex_);
  std::erase_if(failed_at_, [now = Deadline::clock::now()](const auto& each) {
    return now - each.second > kAvoidFor;
  });
  std::stable_partition(order.begin(), order.end(),
                        [this](std::size_t each) { return !failed_at_.contains(each); });
  return order;
}

SetupResult<LdapServers::Links::iterator> LdapServers::connect(std::size_t server) {
  const Deadline now = Deadline::clock::now();
  const std::string& host = config_.servers[server];
  const auto failure = [&](const std::string& why) {
    return SetupError{fmt::format("{}:{}: {}", host, config_.port, why)};
  };
  auto socket =
      connect_to_server(host, config_.port, now + std::min(config_.timeout, kLongestConnect));
  std::unique_lock lock(mutex_);
  if (!socket) {
    failed_at_[server] = now;
    return failure(socket.error().reason);
  }
  const auto link = links_.insert(
      links_.begin(),
      {.server = server, .socket = std::move(*socket), .until = now + config_.timeout});
  lock.unlock();
  const std::optional<std::string> fault = set_up(*link);
  if (!fault) return link;
  give_back(link, false);
  return failure(*fault);
}

std::optional<std::string> LdapServers::set_up(Link& link) const {
  // The socket is connected, so the URL only says which name TLS sends and verifies.
  const std::string chosen = config_.tls.server_name.value_or("");
  const std::string& host = chosen.empty() ? config_.servers[link.server] : chosen;
  const std::string url = host.find(':') == host.npos
                              ? fmt::format("ldap://{}:{}", host, config_.port)
                              : fmt::format("ldap://[{}]:{}", host, config_.port);
  ::fcntl(link.socket.get(), F_SETFL, 0);  // It blocks from now on.
  FileDescriptor own(::fcntl(link.socket.get(), F_DUPFD_CLOEXEC, 0));
  LDAP* handle = nullptr;
  if (!own || ldap_init_fd(own.get(), LDAP_PROTO_TCP, url.c_str(), &handle) != LDAP_SUCCESS)
    return "cannot set a connection up";
  own.release();
  link.handle.reset(handle);
  const int version = LDAP_VERSION3;
  ldap_set_option(handle, LDAP_OPT_PROTOCOL_VERSION, &version);
  ldap_set_option(handle, LDAP_OPT_REFERRALS, LDAP_OPT_OFF);
  ldap_set_option(handle, LDAP_OPT_RESTART, LDAP_OPT_ON);
  if (!config_.uses_ssl && !config_.uses_starttls) return std::nullopt;
  const int code =
      config_.uses_ssl ? ldap_install_tls(handle) : ldap_start_tls_s(handle, nullptr, nullptr);
  if (code == LDAP_SUCCESS) return std::nullopt;
  return fmt::format(
      "TLS has failed, or the server's certificate is not trusted for this name ({})",
      ldap_err2string(code));
}

void LdapServers::give_back(Links::iterator link, bool is_sound) {
  Links closed;
  const Deadline now = Deadline::clock::now();
  const std::lock_guard lock(mutex_);
  if (!is_sound) failed_at_[link->server] = now;
  if (is_sound && now < link->until && config_.idle_timeout != std::chrono::milliseconds(0)) {
    link->is_in_use = false;
    link->until = config_.idle_timeout ? now + *config_.idle_timeout : Deadline::max();
    return;
  }
  ::shutdown(link->socket.get(), SHUT_RDWR);  // So that closing it cannot wait.
  closed.splice(closed.end(), links_, link);
}

// ---- a session ----

LdapServers::Session::~Session() {
  if (link_) servers_.give_back(*link_, true);
}

SetupError LdapServers::Session::give_up(int code) {
  const Links::iterator link = *std::exchange(link_, std::nullopt);
  const LdapConfig& config = servers_.config_;
  SetupError error{fmt::format(
      "{}:{}: {}", config.servers[link->server], config.port,
      Deadline::clock::now() >= link->until ? "no answer in time" : ldap_err2string(code))};
  servers_.give_back(link, false);
  return error;
}

SetupResult<bool> LdapServers::Session::bind(const std::string& dn, const std::string& password) {
  if (has_nul(dn) || dn.empty() != password.empty()) return false;
  if (!link_) link_ = servers_.take_idle();
  // The server may have closed a connection while it was idle.
  if (link_) {
    if (auto bound = bind_here(dn, password)) return bound;
  }
  std::vector<std::string> faults;
  for (const std::size_t server : servers_.order_of_servers()) {
    const auto link = servers_.connect(server);
    if (link) link_ = *link;
    auto bound = link ? bind_here(dn, password) : link.error();
    if (bound) return bound;
    faults.push_back(bound.error().reason);
  }
  return SetupError{fmt::format("{}", fmt::join(faults, "; "))};
}

SetupResult<bool> LdapServers::Session::bind_here(const std::string& dn,
                                                  const std::string& password) {
  berval secret{password.size(), const_cast<char*>(password.data())};
  const int code = ldap_sasl_bind_s((*link_)->handle.get(), dn.c_str(), LDAP_SASL_SIMPLE, &secret,
                                    nullptr, nullptr, nullptr);
  if (code == LDAP_SUCCESS || is_refusal(code)) return code == LDAP_SUCCESS;
  return give_up(code);
}

SetupResult<LdapDirectory::Found> LdapServers::Session::search(const LdapSearch& search) {
  constexpr std::array kScopes{LDAP_SCOPE_BASE, LDAP_SCOPE_ONELEVEL, LDAP_SCOPE_SUBTREE};
  if (!link_) return SetupError{"the connection to the LDAP server is lost"};
  if (has_nul(search.base) || search.base.empty()) return Found();
  LDAP* const handle = (*link_)->handle.get();
  std::string attribute = search.attribute.empty() ? LDAP_NO_ATTRS : search.attribute;
  std::array<char*, 2> attributes{attribute.data(), nullptr};
  LDAPMessage* received = nullptr;
  const int code = ldap_search_ext_s(
      handle, search.base.c_str(), kScopes.at(static_cast<std::size_t>(search.scope)),
      search.filter.c_str(), attributes.data(), 0, nullptr, nullptr, nullptr, 0, &received);
  const std::unique_ptr<LDAPMessage, decltype(&ldap_msgfree)> entries(received, ldap_msgfree);
  if (code == LDAP_NO_SUCH_OBJECT || code == LDAP_INVALID_DN_SYNTAX || code == LDAP_REFERRAL)
    return Found();
  if (code != LDAP_SUCCESS) return give_up(code);
  std::vector<std::string> found;
  for (LDAPMessage* entry = ldap_first_entry(handle, received); entry;
       entry = ldap_next_entry(handle, entry)) {
    std::ranges::move(values_in(handle, entry, search.attribute), std::back_inserter(found));
  }
  return Found(std::move(found));
}

}  // namespace coney
