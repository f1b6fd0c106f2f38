#include "broker/config/text_file.h"

#include <fcntl.h>
#include <fmt/format.h>
#include <poll.h>

#include <array>
#include <cerrno>
#include <cstring>
#include <filesystem>

#include "broker/base/transport/file_descriptor.h"
#include "broker/config/text_encoding.h"

namespace coney {

FileText read_text_file(const std::string& path, std::size_t limit) {
  constexpr int kWaitForWriterMs = 2000;
  const FileDescriptor file(::open(path.c_str(), O_RDONLY | O_NONBLOCK | O_CLOEXEC));
  if (!file) return {{}, std::strerror(errno)};
  const std::string too_large = fmt::format("the file is too large; the limit is {} bytes", limit);
  std::error_code error;
  if (std::filesystem::file_size(path, error) > limit && !error) return {{}, too_large};
  pollfd readable{.fd = file.get(), .events = POLLIN};
  const bool is_silent =
      std::filesystem::is_fifo(path, error) && ::poll(&readable, 1, kWaitForWriterMs) == 0;

  FileText read;
  std::array<char, 65'536> part{};
  while (const ssize_t count = ::read(file.get(), part.data(), part.size())) {
    if (count < 0 && errno != EAGAIN && errno != EINTR) return {{}, std::strerror(errno)};
    count < 0 ? void(::poll(&readable, 1, -1))
              : void(read.text.append(part.data(), static_cast<std::size_t>(count)));
    if (read.text.size() > limit) return {{}, too_large};
  }
  if (is_silent && read.text.empty()) read.error = "the file is a pipe to which nobody writes";
  return read;
}

FileText read_value_file(const std::string& path) {
  const FileText read = read_text_file(path);
  std::string buffer;
  const std::string_view text = without_mark(read.text, buffer);
  return {std::string(text.substr(0, text.find_last_not_of("\r\n") + 1)), read.error};
}

}  // namespace coney
