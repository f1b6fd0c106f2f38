#pragma once
// HTTP and HTTPS requests of a backend, over connections that are kept open. It waits, so it is for
// the threads of a BackendRunner, any number of them at once. It uses no
// proxy, and follows up to five redirects on the same host, but none from https to http. An error
// names the server, but never a URL's query, which may hold a password.

#include <chrono>
#include <map>
#include <memory>
#include <mutex>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "broker/base/transport/server_socket.h"
#include "broker/base/transport/tls_context.h"
#include "broker/base/transport/transport.h"
#include "broker/config/login_config.h"

namespace coney {

using FormFields = std::vector<std::pair<std::string, std::string>>;

// As application/x-www-form-urlencoded.
std::string encode_form(const FormFields& fields);

struct HttpUrl {
  bool is_tls = false;
  std::string host;
  std::uint16_t port = 0;
  std::string authority;      // For the header Host.
  std::string target;         // The path and the query.
  std::string authorization;  // From a user and a password in the URL; may be empty.

  // Returns nullopt unless the text is an http or https URL with a host.
  static std::optional<HttpUrl> parse(std::string_view text);
  HttpUrl with_query(const FormFields& fields) const;
  // Resolves the header Location. The user and the password stay with their host.
  std::optional<HttpUrl> redirected_to(std::string_view location) const;
  // For messages: without password and query.
  std::string shown() const;
};

struct HttpReply {
  unsigned status = 0;
  std::string body;
  std::string location{}, retry_after{};
};

class HttpClient {
 public:
  struct Limits {
    std::chrono::milliseconds connect{15'000};
    std::chrono::milliseconds request{15'000};  // Including the connection.
    std::size_t body = std::size_t{1} << 20;
    bool may_leave_host = false;  // By a redirect.
  };

  // Reads the TLS files.
  static SetupResult<std::unique_ptr<HttpClient>> open(const BackendTls& tls, const Limits& limits);
  HttpClient(std::shared_ptr<const TlsContext> context, const BackendTls& tls, const Limits& limits)
      : context_(std::move(context)), server_name_(tls.server_name), limits_(limits) {}

  // Sends a POST if there is a form, and otherwise a GET.
  SetupResult<HttpReply> request(const HttpUrl& url, const std::optional<std::string>& form = {});
  // Follows no redirect. An error has no part of the URL, whose path may be a secret.
  SetupResult<HttpReply> post_json(const HttpUrl& url, const std::string& body);
  // Closes the connections that have not been used for a while. Does not wait.
  void close_idle(Deadline now);

 private:
  struct Idle {
    std::unique_ptr<Transport> transport;
    Deadline since;
  };

  SetupResult<HttpReply> try_request(const HttpUrl& url, const std::string& text,
                                     Deadline deadline);
  SetupResult<std::unique_ptr<Transport>> connect(const HttpUrl& url, Deadline deadline) const;
  std::unique_ptr<Transport> take_idle(const std::string& origin);

  const std::shared_ptr<const TlsContext> context_;
  const std::optional<std::string> server_name_;
  const Limits limits_;
  std::mutex mutex_;
  std::map<std::string, std::vector<Idle>> idle_;  // By origin. Guarded by mutex_.
};

}  // namespace coney
