#pragma once
// The bytes of a connection that were read and not handled yet: the beginning of a frame, or all
// that came behind a request that the connection waits for. Pure.

#include <cstddef>
#include <span>
#include <string>
#include <string_view>

namespace coney {

class InputBuffer {
 public:
  static constexpr std::size_t kHeadroom = std::size_t{16} << 10;

  bool empty() const { return bytes_.empty(); }
  std::size_t size() const { return bytes_.size(); }
  void append(std::string_view bytes) { bytes_.append(bytes); }
  void clear() { bytes_.clear(); }

  // Most reads end within a frame. Its beginning moves in front of the next read, which spares a
  // copy of that read. REQUIRES: kHeadroom bytes in front of `read` may be overwritten.
  std::string_view move_in_front_of(std::span<char> read) {
    if (bytes_.size() > kHeadroom) return {read.data(), read.size()};
    char* const begin = read.data() - bytes_.size();
    const std::size_t size = bytes_.copy(begin, kHeadroom) + read.size();
    bytes_.clear();
    return {begin, size};
  }

  // Offers the buffer's bytes, followed by `more`, to `take`. That function returns how many it has
  // handled, and the buffer keeps the rest.
  template <typename Take>
  void offer(std::string_view more, Take&& take) {
    std::string held;
    if (!bytes_.empty()) held.swap(bytes_.append(more));
    std::string_view left = held.empty() ? more : std::string_view(held);
    left.remove_prefix(take(left));
    // A small rest does not keep the memory of a large frame.
    if (!held.empty() && !left.empty() && left.size() + kKeptRoom > held.size())
      return bytes_.swap(held.erase(0, held.size() - left.size()));
    bytes_.assign(left);
    if (bytes_.empty() && bytes_.capacity() > kKeptCapacity) std::string().swap(bytes_);
  }

 private:
  static constexpr std::size_t kKeptCapacity = 4096;  // While the connection is idle.

  static constexpr std::size_t kKeptRoom = std::size_t{512} << 10;

  std::string bytes_;
};

}  // namespace coney
