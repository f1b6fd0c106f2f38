// Where bytes in memory have just been read and checked. While the file is still open, a socket can
// take the same bytes from the page cache instead of copying them. Any thread.
#pragma once

#include <cstdint>
#include <memory>

namespace coney {

class File;

struct FileOrigin {
  std::weak_ptr<const File> file{};
  std::uint64_t offset = 0;
  const char* bytes = nullptr;  // Those at `offset`.
};

}  // namespace coney
