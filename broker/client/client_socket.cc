#include "broker/client/client_socket.h"

#include "persistence/file/file.h"

namespace coney {
namespace {

IoResult write_some(Transport& transport, const OutputBuffer& output) {
  constexpr std::size_t kMaxPieces = 64;
  iovec pieces[kMaxPieces];
  const std::size_t count = output.gather(pieces, kMaxPieces);
  if (output.may_have_file_piece() && transport.takes_files()) [[unlikely]] {
    const auto [file, offset, index] = output.find_file_piece(count);
    const std::size_t taken =
        file ? transport.write_file({pieces, index},
                                    {file->descriptor(), offset, pieces[index].iov_len})
             : 0;
    if (taken != 0) return {IoStatus::kOk, taken, {}};
  }
  return transport.write({pieces, count});
}

}  // namespace

void ClientSocket::watch_with(std::unique_ptr<SocketWatch> watch) {
  watch_ = std::move(watch);
  if (is_full_) watch_->wait_writable();
}

IoResult ClientSocket::awaiting(IoResult result) {
  if (result.status == IoStatus::kWantRead) watch_->wait_readable();
  if (result.status == IoStatus::kWantWrite) watch_->wait_writable();
  return result;
}

IoResult ClientSocket::read(std::span<char> into, Time now) {
  IoResult result = transport_->read(into);
  if (result.status != IoStatus::kOk) return awaiting(std::move(result));
  last_read_ = now;
  counters_.recv_oct += result.bytes;
  ++counters_.recv_cnt;
  return result;
}

IoResult ClientSocket::write(Time now) {
  std::size_t written = 0;
  while (!output_.empty()) {
    IoResult result = write_some(*transport_, output_);
    output_.consume(result.bytes);
    if (result.bytes != 0) {
      written += result.bytes;
      last_write_ = now;
      counters_.send_oct += result.bytes;
      ++counters_.send_cnt;
    }
    if (result.status == IoStatus::kOk) continue;
    is_full_ = result.status == IoStatus::kWantWrite;
    if (is_full_) watch_->wait_writable();
    result.bytes = written;
    return result;
  }
  return {.bytes = written};
}

}  // namespace coney
