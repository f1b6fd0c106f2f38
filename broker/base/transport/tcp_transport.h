#pragma once
// A plain TCP (or other stream socket's) transport.

#include "broker/base/transport/file_descriptor.h"
#include "broker/base/transport/transport.h"

namespace coney {

class TcpTransport final : public Transport {
 public:
  // REQUIRES: `socket` is connected and non-blocking.
  explicit TcpTransport(FileDescriptor socket) : socket_(std::move(socket)) {}

  IoResult handshake() override { return {}; }
  IoResult read(std::span<char> into) override;
  IoResult write(std::span<const iovec> from) override;
  bool takes_files() const override { return true; }
  // REQUIRES: the process ignores SIGPIPE.
  std::size_t write_file(std::span<const iovec> front, const FilePart& part) override;
  bool pending() const override { return false; }
  void shut_down() override;
  int fd() const override { return socket_.get(); }

 private:
  FileDescriptor socket_;
};

}  // namespace coney
