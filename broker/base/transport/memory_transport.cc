#include "broker/base/transport/memory_transport.h"

#include <sys/eventfd.h>

#include <mutex>

#include "broker/base/transport/file_descriptor.h"

namespace coney {
namespace {

// What is on its way to one end.
struct MemoryLane {
  static constexpr std::size_t kCapacity = std::size_t{256} << 10;

  void signal() {
    if (!std::exchange(is_signalled, true)) ::eventfd_write(event.get(), 1);
  }
  void calm() {
    eventfd_t ignored = 0;
    if (std::exchange(is_signalled, false)) ::eventfd_read(event.get(), &ignored);
  }

  FileDescriptor event{::eventfd(0, EFD_CLOEXEC | EFD_NONBLOCK)};
  std::string bytes;
  bool is_signalled = false, has_ended = false, is_unread = false;
};

struct MemoryLanes {
  std::mutex mutex;
  std::array<MemoryLane, 2> to;
};

class MemoryTransport final : public Transport {
 public:
  MemoryTransport(std::shared_ptr<MemoryLanes> lanes, std::size_t end)
      : lanes_(std::move(lanes)), in_(lanes_->to[end]), out_(lanes_->to[1 - end]) {}
  ~MemoryTransport() override {
    const std::lock_guard lock(lanes_->mutex);
    in_.is_unread = out_.has_ended = true;
    out_.signal();
  }

  IoResult read(std::span<char> into) override {
    const std::lock_guard lock(lanes_->mutex);
    if (in_.bytes.size() == MemoryLane::kCapacity) out_.signal();
    const std::size_t count = in_.bytes.copy(into.data(), into.size());
    in_.bytes.erase(0, count);
    if (in_.bytes.empty() && !in_.has_ended) in_.calm();
    if (count != 0) return {IoStatus::kOk, count, {}};
    return {in_.has_ended ? IoStatus::kEof : IoStatus::kWantRead, 0, {}};
  }

  IoResult write(std::span<const iovec> from) override {
    const std::lock_guard lock(lanes_->mutex);
    if (out_.is_unread) return {IoStatus::kError, 0, "the peer has closed the connection"};
    IoResult result;
    for (const iovec& piece : from) {
      const std::size_t count = std::min(piece.iov_len, MemoryLane::kCapacity - out_.bytes.size());
      out_.bytes.append(static_cast<const char*>(piece.iov_base), count);
      result.bytes += count;
      if (count != piece.iov_len) result.status = IoStatus::kWantRead;
    }
    out_.signal();
    return result;
  }

  void shut_down() override {
    const std::lock_guard lock(lanes_->mutex);
    out_.has_ended = true;
    out_.signal();
  }

  IoResult handshake() override { return {}; }
  bool pending() const override { return false; }
  int fd() const override { return in_.event.get(); }
  bool is_in_memory() const override { return true; }

 private:
  const std::shared_ptr<MemoryLanes> lanes_;
  MemoryLane &in_, &out_;
};

}  // namespace

std::array<std::unique_ptr<Transport>, 2> make_memory_transports() {
  const auto lanes = std::make_shared<MemoryLanes>();
  if (!lanes->to[0].event || !lanes->to[1].event) return {};
  return {std::make_unique<MemoryTransport>(lanes, 0), std::make_unique<MemoryTransport>(lanes, 1)};
}

}  // namespace coney
