// Reads directories of certificates or revocation lists, in PEM or DER. Any thread.
#pragma once

#include <array>
#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "broker/base/transport/setup_error.h"

namespace coney {

inline constexpr std::size_t kLargestDerFile = std::size_t{64} << 20;

// What stat() says of a file: device, inode, size, mtime and ctime. A missing file has zeros.
using FileState = std::array<std::int64_t, 7>;
FileState state_of_file(const std::string& file);

// The regular files and the broken symbolic links, sorted. Hidden files are left out, because
// editors and Kubernetes keep copies under such names.
SetupResult<std::vector<std::string>> files_in(const std::string& directory);

// Returns the DER of each PEM block with this label, or each object if the bytes are DER.
SetupResult<std::vector<std::string>> der_objects_in(std::string_view bytes,
                                                     std::string_view label);
// An error names the file.
SetupResult<std::vector<std::string>> read_der_objects(const std::string& file,
                                                       std::string_view label);

}  // namespace coney
