#include "broker/cluster/memory_wire.h"

#include <openssl/bio.h>

#include <algorithm>
#include <utility>

namespace coney {

BIO* MemoryWire::new_bio() {
  static const BIO_METHOD* const method = [] {
    BIO_METHOD* made = BIO_meth_new(BIO_TYPE_SOURCE_SINK, "memory wire");
    if (made == nullptr) return made;
    BIO_meth_set_read_ex(made, read);
    BIO_meth_set_write_ex(made, write);
    BIO_meth_set_ctrl(made, [](BIO*, int command, long, void*) -> long {
      return command == BIO_CTRL_FLUSH ? 1 : 0;
    });
    return made;
  }();
  BIO* const bio = method == nullptr ? nullptr : BIO_new(method);
  if (bio == nullptr) return nullptr;
  BIO_set_data(bio, this);
  BIO_set_init(bio, 1);
  return bio;
}

int MemoryWire::read(BIO* bio, char* into, std::size_t size, std::size_t* done) {
  std::string_view& input = static_cast<MemoryWire*>(BIO_get_data(bio))->input_;
  BIO_clear_retry_flags(bio);
  *done = input.copy(into, size);
  input.remove_prefix(*done);
  if (*done == 0) BIO_set_retry_read(bio);
  return *done == 0 ? -1 : 1;
}

int MemoryWire::write(BIO* bio, const char* from, std::size_t size, std::size_t* done) {
  MemoryWire& wire = *static_cast<MemoryWire*>(BIO_get_data(bio));
  wire.reserve(size);
  std::copy_n(from, size, wire.output_.get() + wire.size_);
  wire.size_ += size;
  *done = size;
  return 1;
}

void MemoryWire::reserve(std::size_t count) {
  if (size_ + count <= capacity_) return;
  capacity_ = std::max(size_ + count, 2 * capacity_);
  std::shared_ptr<char[]> larger = std::make_unique_for_overwrite<char[]>(capacity_);
  std::copy_n(output_.get(), size_, larger.get());
  output_ = std::move(larger);
}

Payload MemoryWire::take_output() {
  if (size_ == 0) return nullptr;
  const std::string_view bytes(output_.get(), std::exchange(size_, 0));
  capacity_ = 0;
  return {std::exchange(output_, nullptr), bytes};
}

}  // namespace coney
