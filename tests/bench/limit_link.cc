#include "tests/bench/limit_link.h"

#include <netinet/in.h>
#include <netinet/tcp.h>

#include <cerrno>
#include <cstring>

#include "tests/bench/failure.h"

namespace bench {
namespace {

// The key protects nothing, because both ends are in one process.
unsigned copy_link_key(unsigned char* key) {
  constexpr unsigned kKeyBytes = 32;
  std::memset(key, 1, kKeyBytes);
  return kKeyBytes;
}

SSL* new_link_session() {
  const std::unique_ptr<SSL_CTX, void (*)(SSL_CTX*)> context(SSL_CTX_new(TLS_method()),
                                                             SSL_CTX_free);
  SSL_CTX_set_ciphersuites(context.get(), "TLS_AES_128_GCM_SHA256");
  SSL_CTX_set_num_tickets(context.get(), 0);
  SSL_CTX_set_psk_client_callback(
      context.get(), [](SSL*, const char*, char* identity, unsigned, unsigned char* key, unsigned) {
        std::memcpy(identity, "limit", sizeof "limit");
        return copy_link_key(key);
      });
  SSL_CTX_set_psk_server_callback(context.get(), [](SSL*, const char*, unsigned char* key,
                                                    unsigned) { return copy_link_key(key); });
  return SSL_new(context.get());
}

}  // namespace

std::pair<LimitLink, LimitLink> LimitLink::open() {
  const Socket listener(::socket(AF_INET, SOCK_STREAM, 0));
  const int on = 1;
  ::setsockopt(listener.fd(), IPPROTO_TCP, TCP_NODELAY, &on, sizeof on);
  const sockaddr_in any_port{AF_INET, 0, {htonl(INADDR_LOOPBACK)}, {}};
  Address address{.size = sizeof any_port, .family = AF_INET, .tls = {}};
  if (::bind(listener.fd(), reinterpret_cast<const sockaddr*>(&any_port), sizeof any_port) != 0 ||
      ::listen(listener.fd(), 1) != 0 ||
      ::getsockname(listener.fd(), reinterpret_cast<sockaddr*>(&address.storage), &address.size) !=
          0) {
    throw Failure("cannot listen for a link: {}", std::strerror(errno));
  }
  LimitLink dialled(connect_to(address), true);
  return {std::move(dialled), LimitLink(Socket(::accept(listener.fd(), nullptr, nullptr)), false)};
}

LimitLink::LimitLink(Socket socket, bool dials) : socket_(std::move(socket)) {
  session_.reset(new_link_session());
  SSL_set_bio(session_.get(), new_buffered_bio(socket_.fd()), new_buffered_bio(socket_.fd()));
  dials ? SSL_set_connect_state(session_.get()) : SSL_set_accept_state(session_.get());
}

void LimitLink::write(const void* bytes, std::size_t size) {
  if (SSL_write_ex(session_.get(), bytes, size, &size) != 1) throw Failure("a link has ended");
}

void LimitLink::flush() {
  if (BIO_flush(SSL_get_wbio(session_.get())) != 1) throw Failure("a link has ended");
}

void LimitLink::read(void* into, std::size_t size) {
  for (std::size_t done = 0, count = 0; done != size; done += count) {
    if (SSL_read_ex(session_.get(), static_cast<char*>(into) + done, size - done, &count) != 1) {
      throw Failure("a link has ended");
    }
  }
}

}  // namespace bench
