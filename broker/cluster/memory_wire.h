#pragma once
// The bytes that a TLS session reads and writes. OpenSSL's own memory BIO would copy and clear
// every byte once more in each direction.

#include <openssl/types.h>

#include <cstddef>
#include <memory>
#include <string_view>

#include "persistence/groups/payload.h"

namespace coney {

class MemoryWire {
 public:
  // Returns a BIO that the caller owns and that must not outlive this object; null without memory.
  BIO* new_bio();

  // The session reads these bytes next. They are not copied.
  void set_input(std::string_view bytes) { input_ = bytes; }
  bool has_input() const { return !input_.empty(); }
  // Makes room for this many further bytes of output.
  void reserve(std::size_t count);
  // Returns what the session has written; null if there is nothing.
  Payload take_output();

 private:
  static int read(BIO* bio, char* into, std::size_t size, std::size_t* done);
  static int write(BIO* bio, const char* from, std::size_t size, std::size_t* done);

  std::string_view input_;
  std::shared_ptr<char[]> output_;
  std::size_t size_ = 0, capacity_ = 0;
};

}  // namespace coney
