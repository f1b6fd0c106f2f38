#pragma once
// The certificate, key and rules that TLS sessions start from, those of a server or between nodes:
// OpenSSL's SSL_CTX.
// Immutable once loaded; any shard may start sessions from it at the same time (SSL_new counts
// references atomically). A session keeps what it needs, so the context may go before it.

#include <chrono>
#include <memory>

#include "broker/base/transport/setup_error.h"
#include "broker/base/transport/tls_options.h"

struct ssl_ctx_st;

namespace coney {

class TlsContext {
 public:
  // Reads the files. Errors name the file and OpenSSL's reason, never the password.
  static SetupResult<std::shared_ptr<const TlsContext>> load(const TlsOptions& options);
  // The same for who connects. It needs no certificate, and without authorities it trusts the
  // system's.
  static SetupResult<std::shared_ptr<const TlsContext>> load_for_client(const TlsOptions& options);

  ssl_ctx_st* native() const { return context_.get(); }
  // About files that have been left out.
  const std::vector<std::string>& warnings() const { return warnings_; }
  // When the server's own certificate expires.
  std::chrono::system_clock::time_point certificate_expiry() const;

 private:
  struct Free {
    void operator()(ssl_ctx_st* context) const;
  };
  using Handle = std::unique_ptr<ssl_ctx_st, Free>;

  explicit TlsContext(Handle context, std::vector<std::string> warnings = {})
      : context_(std::move(context)), warnings_(std::move(warnings)) {}

  Handle context_;
  std::vector<std::string> warnings_;
};

}  // namespace coney
