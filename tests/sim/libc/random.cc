// Sources of randomness.

#include "tests/sim/libc/random.h"

// OpenSSL 3 has no other way to replace the generator that its own code uses.
#define OPENSSL_SUPPRESS_DEPRECATED
#include <openssl/evp.h>
#include <openssl/rand.h>
#include <openssl/ssl.h>

#include <random>

#include "tests/sim/libc/calls.h"

using namespace coney::sim;

void os::prepare_openssl() {
  OPENSSL_init_ssl(OPENSSL_INIT_NO_ATEXIT | OPENSSL_INIT_NO_LOAD_CONFIG, nullptr);
  SSL_CTX_free(SSL_CTX_new(TLS_method()));  // It loads the algorithms once for all runs.
  static const auto draw = [](unsigned char* bytes, int count) {
    os::system().fill_randomly({bytes, static_cast<std::size_t>(count)});
    return 1;
  };
  static const RAND_METHOD method{.bytes = draw, .pseudorand = draw, .status = [] { return 1; }};
  RAND_set_rand_method(&method);
}

// libstdc++ would ask the processor.
std::random_device::result_type std::random_device::_M_getval() {
  result_type value = 0;
  const std::span bytes(reinterpret_cast<unsigned char*>(&value), sizeof value);
  os::is_simulated() ? os::system().fill_randomly(bytes)
                     : void(RAND_bytes(bytes.data(), sizeof value));
  return value;
}

// The links' key takes a tenth of a second to derive, which would be most of a short run.
extern "C" int PKCS5_PBKDF2_HMAC(const char* secret, int secret_size, const unsigned char* salt,
                                 int salt_size, int rounds, const EVP_MD* digest, int key_size,
                                 unsigned char* key) {
  PASS_ON_IF(true, PKCS5_PBKDF2_HMAC, secret, secret_size, salt, salt_size,
             os::is_simulated() ? 1 : rounds, digest, key_size, key);
  return 0;
}
