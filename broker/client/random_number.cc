#include "broker/client/random_number.h"

#include <openssl/rand.h>

#include <stdexcept>

namespace coney {

std::uint64_t random_number() {
  std::uint64_t number = 0;
  if (RAND_bytes(reinterpret_cast<unsigned char*>(&number), sizeof number) != 1)
    throw std::runtime_error("OpenSSL has no random numbers");
  return number | 1;
}

}  // namespace coney
