#pragma once
// One side of TLS on one socket, by OpenSSL. The handshake happens within the first sends
// and receives; there is no separate step, and it ends without close_notify, as the socket does.

#include <openssl/ssl.h>
#include <sys/types.h>

#include <cstddef>
#include <memory>
#include <string>
#include <string_view>

namespace bench {

// A buffer in front of the socket, so that one system call carries many TLS records. OpenSSL's own
// read-ahead is slower, because it moves all buffered bytes before each record.
BIO* new_buffered_bio(int fd);

// What the connections to a broker share. Copies share it, too; any thread.
class TlsContext {
 public:
  // `ca_file` empty: any certificate is taken. Else it has to be from that authority and for
  // `host`. Throws Failure.
  TlsContext(const std::string& host, const std::string& ca_file);
  // The context of the limit program. Throws Failure.
  static TlsContext for_server(const std::string& certificate_file, const std::string& key_file);

 private:
  friend class TlsSession;
  explicit TlsContext(const SSL_METHOD* side);

  std::shared_ptr<SSL_CTX> context_;
  std::string host_;
  bool verify_ = false;
};

class TlsSession {
 public:
  // REQUIRES: `fd` outlives it.
  TlsSession(const TlsContext& context, int fd);

  // As send(2) and recv(2), errno with them. Without `wait` they do as much as can be done, so that
  // less than was asked for means that the socket is full, or empty. A fault of TLS throws Failure.
  // REQUIRES: after EAGAIN the next send begins with the same bytes; `wait` is as the socket is.
  ssize_t send(std::string_view bytes, bool wait);
  ssize_t receive(char* into, std::size_t size, bool wait);
  // Whether the next receive may return bytes although the socket is not readable.
  bool has_pending() const;

 private:
  struct Free {
    void operator()(SSL* session) const { SSL_free(session); }
  };
  ssize_t send_records(std::string_view bytes, bool wait);
  void set_corked(bool corked);
  ssize_t outcome(int result);

  std::unique_ptr<SSL, Free> session_;
};

}  // namespace bench
