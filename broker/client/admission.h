#pragma once
// Lets a client of any protocol in: first the login, then the way into a vhost with its limits. It
// has no socket and no clock. Used on the connection's shard.

#include <cstdint>
#include <functional>
#include <optional>
#include <string>
#include <string_view>

#include "broker/access/login/permits.h"
#include "broker/client/connection_identity.h"
#include "broker/model/auth/sasl.h"

namespace coney {

class Catalog;
class ConnectionLimits;
class LiveSettings;
struct Config;
struct PeerIdentity;

class Admission {
 public:
  // Everything must outlive the admission. `tls_peer` is null without TLS.
  struct Environment {
    const Config& config;
    const Catalog& catalog;
    ConnectionLimits& limits;
    const LiveSettings& live;
    Logins& logins;
    const PeerIdentity* tls_peer = nullptr;
    // Is called for each attempt, with the reason if it has failed.
    std::function<void(const std::optional<std::string>&)> on_login = [](const auto&) {};
    Suspend suspend{};
    const NodeVersions& versions = NodeVersions::without_cluster();
    std::optional<std::uint64_t> most_connections{};  // Of this protocol on this node.
    // Calls its argument when a refused login may be answered. If it is null, that is at once.
    std::function<void(std::function<void()>)> delay_refusal{};
  };
  enum class Kind : std::uint8_t {
    kAdmitted,
    kBadLogin,         // From the login: the credentials are wrong or missing, or a backend failed.
    kMalformed,        // From the login: a response of SASL breaks its syntax.
    kLoopbackUser,     // From the login: the credentials are right, but only from localhost.
    kUnknownVhost,     // This and the following kinds come from enter_vhost().
    kConnectionLimit,  // The limit of the node, the protocol, the vhost or the user.
    kNoPermission,
  };
  struct Result {
    std::optional<std::string> refusal;  // It is set unless the kind is kAdmitted.
    Kind kind = Kind::kAdmitted;
  };
  // A step that has to wait returns nullopt and calls this later. The function may
  // destroy the admission.
  using Later = std::function<void(const Result&)>;

  // `identity` has the addresses and the name already, and gets the user and the vhost.
  Admission(Environment environment, ConnectionIdentity& identity);

  const Environment& environment() const { return environment_; }

  // Returns the refusal for the client if some node of the cluster is too old for its protocol.
  std::optional<std::string> check_cluster() const;

  // Without ssl_options.verify = verify_peer, a certificate is nothing but a claim.
  bool has_verified_certificate() const;
  // Returns the user whom ssl_cert_login_from selects; it is empty if the certificate has none.
  // REQUIRES: has_verified_certificate().
  std::string certificate_user() const;

  // Returns the certificate's alternative name of this type and index, or nothing if it has none.
  // REQUIRES: has_verified_certificate().
  std::string alternative_name(std::string_view type, unsigned index) const;

  // The refusal is for the log and the audit log, which have it already, and not for the client.
  // REQUIRES: the identity has its auth_mechanism.
  std::optional<Result> log_in(Credentials credentials, const Later& later);
  // Records a login that has failed before there were credentials to check.
  Result refuse_login(std::string reason, Kind kind = Kind::kBadLogin);

  // The refusal is for the client. Without one, the connection counts against the limits of its
  // node, user and vhost until leave(). REQUIRES: the login has succeeded.
  std::optional<Result> enter_vhost(const std::string& vhost, const Later& later);
  static void leave(ConnectionLimits& limits, const ConnectionIdentity& identity);

 private:
  std::optional<Result> answer_login(LoginOutcome outcome, const Later& later);
  Result end_login(LoginOutcome outcome);
  Result count_in(std::string_view vhost, const Verdict& verdict);

  Environment environment_;
  ConnectionIdentity& identity_;
  Permits permits_;
};

}  // namespace coney
