#include "tests/bench/tls_session.h"

#include <arpa/inet.h>
#include <netinet/tcp.h>
#include <openssl/err.h>
#include <openssl/x509v3.h>

#include <cerrno>
#include <csignal>

#include "tests/bench/failure.h"

namespace bench {
namespace {

std::string tls_error() {
  const unsigned long error = ERR_get_error();
  const char* reason = ERR_reason_error_string(error);
  return reason == nullptr ? "unknown error" : reason;
}

bool is_address(const std::string& host) {
  in6_addr address;
  return ::inet_pton(AF_INET, host.c_str(), &address) == 1 ||
         ::inet_pton(AF_INET6, host.c_str(), &address) == 1;
}

}  // namespace

BIO* new_buffered_bio(int fd) {
  constexpr long kBytes = long{120} << 10;  // Below the size from which malloc uses mmap.
  BIO* const buffer = BIO_new(BIO_f_buffer());
  BIO_set_buffer_size(buffer, kBytes);
  return BIO_push(buffer, BIO_new_socket(fd, BIO_NOCLOSE));
}

TlsContext::TlsContext(const SSL_METHOD* side) : context_(SSL_CTX_new(side), SSL_CTX_free) {
  std::signal(SIGPIPE, SIG_IGN);  // OpenSSL writes without MSG_NOSIGNAL
  SSL_CTX_set_mode(context_.get(),
                   SSL_MODE_ENABLE_PARTIAL_WRITE | SSL_MODE_ACCEPT_MOVING_WRITE_BUFFER);
}

TlsContext TlsContext::for_server(const std::string& certificate_file,
                                  const std::string& key_file) {
  TlsContext made(TLS_server_method());
  if (SSL_CTX_use_certificate_chain_file(made.context_.get(), certificate_file.c_str()) != 1) {
    throw Failure("{}: {}", certificate_file, tls_error());
  }
  if (SSL_CTX_use_PrivateKey_file(made.context_.get(), key_file.c_str(), SSL_FILETYPE_PEM) != 1) {
    throw Failure("{}: {}", key_file, tls_error());
  }
  return made;
}

TlsContext::TlsContext(const std::string& host, const std::string& ca_file)
    : TlsContext(TLS_client_method()) {
  host_ = host;
  verify_ = !ca_file.empty();
  if (!verify_) return;
  SSL_CTX_set_verify(context_.get(), SSL_VERIFY_PEER, nullptr);
  if (SSL_CTX_load_verify_file(context_.get(), ca_file.c_str()) != 1) {
    throw Failure("{}: {}", ca_file, tls_error());
  }
}

TlsSession::TlsSession(const TlsContext& context, int fd)
    : session_(SSL_new(context.context_.get())) {
  SSL* session = session_.get();
  SSL_set_bio(session, new_buffered_bio(fd), BIO_new_socket(fd, BIO_NOCLOSE));
  if (SSL_is_server(session) == 1) {
    SSL_set_accept_state(session);
    return;
  }
  SSL_set_connect_state(session);
  if (!is_address(context.host_)) SSL_set_tlsext_host_name(session, context.host_.c_str());
  if (!context.verify_) return;
  if (is_address(context.host_)) {
    X509_VERIFY_PARAM_set1_ip_asc(SSL_get0_param(session), context.host_.c_str());
  } else {
    SSL_set1_host(session, context.host_.c_str());
  }
}

// Without the cork, each record would travel in its own TCP segment and wake the receiver.
ssize_t TlsSession::send(std::string_view bytes, bool wait) {
  if (wait || bytes.size() <= SSL3_RT_MAX_PLAIN_LENGTH) return send_records(bytes, wait);
  set_corked(true);
  const ssize_t sent = send_records(bytes, wait);
  set_corked(false);
  return sent;
}

void TlsSession::set_corked(bool corked) {
  const int value = corked ? 1 : 0, error = errno;
  ::setsockopt(SSL_get_wfd(session_.get()), IPPROTO_TCP, TCP_CORK, &value, sizeof value);
  errno = error;
}

ssize_t TlsSession::send_records(std::string_view bytes, bool wait) {
  std::size_t total = 0;
  while (total < bytes.size()) {
    ERR_clear_error();
    std::size_t count = 0;
    const int result =
        SSL_write_ex(session_.get(), bytes.data() + total, bytes.size() - total, &count);
    if (result != 1 && total == 0) return outcome(result);
    if (result != 1) break;  // it is told the next time
    total += count;
    if (wait) break;
  }
  return static_cast<ssize_t>(total);
}

ssize_t TlsSession::receive(char* into, std::size_t size, bool wait) {
  std::size_t total = 0;
  while (total < size) {
    ERR_clear_error();
    std::size_t count = 0;
    const int result = SSL_read_ex(session_.get(), into + total, size - total, &count);
    if (result != 1 && total == 0) return outcome(result);
    if (result != 1) break;
    total += count;
    if (wait) break;
  }
  return static_cast<ssize_t>(total);
}

bool TlsSession::has_pending() const {
  return SSL_pending(session_.get()) != 0 || BIO_ctrl_pending(SSL_get_rbio(session_.get())) != 0;
}

ssize_t TlsSession::outcome(int result) {
  switch (SSL_get_error(session_.get(), result)) {
    case SSL_ERROR_WANT_READ:
    case SSL_ERROR_WANT_WRITE:
      errno = EAGAIN;
      return -1;
    case SSL_ERROR_ZERO_RETURN:
      return 0;
    case SSL_ERROR_SYSCALL:
      if (errno == 0) errno = ECONNRESET;
      return -1;
    default:
      if (ERR_GET_REASON(ERR_peek_error()) == SSL_R_UNEXPECTED_EOF_WHILE_READING) return 0;
      throw Failure("TLS: {}", tls_error());
  }
}

}  // namespace bench
