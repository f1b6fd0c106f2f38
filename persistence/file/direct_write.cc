#include "persistence/file/direct_write.h"

#include <fcntl.h>
#include <sys/mman.h>
#include <unistd.h>

#ifdef __SSE2__
#include <emmintrin.h>
#endif

#include <algorithm>
#include <cerrno>
#include <cstddef>
#include <memory>

namespace coney {
namespace {

constexpr std::size_t kDirectPage = 4096, kDirectFrom = std::size_t{64} << 10;

// One huge page: a disk takes a request in one piece of memory faster than one in hundreds.
class DirectBuffer {
 public:
  static constexpr std::size_t kBytes = std::size_t{2} << 20;

  DirectBuffer()
      : mapped_(
            ::mmap(nullptr, kMapped, PROT_READ | PROT_WRITE, MAP_PRIVATE | MAP_ANONYMOUS, -1, 0)) {
    if (mapped_ == MAP_FAILED) return;
    void* place = mapped_;
    std::size_t room = kMapped;
    std::align(kBytes, kBytes, place, room);
    if (::madvise(place, kBytes, MADV_HUGEPAGE) == 0) bytes_ = static_cast<char*>(place);
  }
  DirectBuffer(const DirectBuffer&) = delete;
  DirectBuffer& operator=(const DirectBuffer&) = delete;
  ~DirectBuffer() {
    if (mapped_ != MAP_FAILED) ::munmap(mapped_, kMapped);
  }

  char* bytes() const { return bytes_; }  // null: the system has none

 private:
  static constexpr std::size_t kMapped = 2 * kBytes;
  void* const mapped_;
  char* bytes_ = nullptr;
};

// Past the processor's cache, too: an ordinary copy first fetches each line from who read it last.
void copy_out(std::string_view bytes, char* to) {
#ifdef __SSE2__
  constexpr std::size_t kLine = 64;
  const std::size_t in_front = bytes.copy(to, -reinterpret_cast<std::uintptr_t>(to) % kLine);
  bytes.remove_prefix(in_front);
  for (to += in_front; bytes.size() >= kLine; bytes.remove_prefix(kLine), to += kLine) {
    const auto* from = reinterpret_cast<const __m128i*>(bytes.data());
    for (std::size_t n = 0; n != kLine / sizeof *from; ++n)
      _mm_stream_si128(reinterpret_cast<__m128i*>(to) + n, _mm_loadu_si128(from + n));
  }
  _mm_sfence();
#endif
  bytes.copy(to, bytes.size());
}

int write_whole(int descriptor, std::uint64_t& offset, std::string_view bytes) {
  while (!bytes.empty()) {
    const ssize_t written =
        ::pwrite(descriptor, bytes.data(), bytes.size(), static_cast<off_t>(offset));
    if (written < 0 && errno == EINTR) continue;
    if (written <= 0) return written == 0 ? ENOSPC : errno;
    offset += static_cast<std::uint64_t>(written);
    bytes.remove_prefix(static_cast<std::size_t>(written));
  }
  return 0;
}

int write_by(char* buffer, int descriptor, std::uint64_t offset,
             std::span<const std::string_view> pieces) {
  std::size_t filled = 0;
  for (std::string_view piece : pieces) {
    while (!piece.empty()) {
      const std::size_t copied = std::min(piece.size(), DirectBuffer::kBytes - filled);
      copy_out(piece.substr(0, copied), buffer + filled);
      piece.remove_prefix(copied);
      filled += copied;
      if (filled != DirectBuffer::kBytes) continue;
      if (const int error = write_whole(descriptor, offset, {buffer, filled})) return error;
      filled = 0;
    }
  }
  return write_whole(descriptor, offset, {buffer, filled});
}

}  // namespace

bool suits_direct_write(std::uint64_t offset, std::uint64_t bytes) {
  return bytes >= kDirectFrom && offset % kDirectPage == 0 && bytes % kDirectPage == 0;
}

int write_direct(int descriptor, std::uint64_t offset, std::span<const std::string_view> pieces) {
  thread_local const DirectBuffer buffer;
  if (!buffer.bytes() || ::fcntl(descriptor, F_SETFL, O_DIRECT) != 0) return EINVAL;
  const int error = write_by(buffer.bytes(), descriptor, offset, pieces);
  return ::fcntl(descriptor, F_SETFL, 0) == 0 ? error : EIO;
}

}  // namespace coney
