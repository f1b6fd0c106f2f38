#pragma once
// One end of a blocking connection between two threads of the limit program. Like a link between
// Coney's nodes, it is TCP with TLS 1.3, AES-128-GCM and a shared key.

#include <openssl/ssl.h>

#include <cstddef>
#include <memory>
#include <utility>

#include "tests/bench/socket.h"

namespace bench {

class LimitLink {
 public:
  // Returns both ends. Every function throws Failure.
  static std::pair<LimitLink, LimitLink> open();

  void write(const void* bytes, std::size_t size);  // The bytes may wait for flush().
  void flush();
  void read(void* into, std::size_t size);

 private:
  LimitLink(Socket socket, bool dials);

  Socket socket_;
  std::unique_ptr<SSL, void (*)(SSL*)> session_{nullptr, SSL_free};
};

}  // namespace bench
