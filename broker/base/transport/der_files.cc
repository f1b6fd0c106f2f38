#include "broker/base/transport/der_files.h"

#include <openssl/err.h>
#include <openssl/pem.h>
#include <sys/stat.h>

#include <algorithm>
#include <filesystem>
#include <fstream>
#include <memory>

#include "broker/base/transport/openssl_error.h"

namespace coney {

namespace {

// A sequence with a long length begins like no text.
bool begins_like_der(std::string_view bytes) {
  return bytes.size() > 2 && bytes[0] == 0x30 &&
         (static_cast<unsigned char>(bytes[1]) & 0xF8U) == 0x80;
}

SetupResult<std::vector<std::string>> split_der(std::string_view bytes) {
  std::vector<std::string> objects;
  while (begins_like_der(bytes)) {
    const std::size_t digits = static_cast<unsigned char>(bytes[1]) & 7U;
    std::size_t size = 0;
    for (const char digit : bytes.substr(2, digits))
      size = size << 8U | static_cast<unsigned char>(digit);
    size += 2 + digits;
    if (size > bytes.size()) return SetupError{"it is truncated"};
    objects.emplace_back(bytes.substr(0, size));
    bytes.remove_prefix(std::min(bytes.find_first_not_of("\r\n", size), bytes.size()));
  }
  if (!bytes.empty()) return SetupError{"it has other data after the DER"};
  return objects;
}

}  // namespace

FileState state_of_file(const std::string& file) {
  struct stat status{};
  if (file.empty() || ::stat(file.c_str(), &status) != 0) return {};
  return {static_cast<std::int64_t>(status.st_dev),
          static_cast<std::int64_t>(status.st_ino),
          status.st_size,
          status.st_mtim.tv_sec,
          status.st_mtim.tv_nsec,
          status.st_ctim.tv_sec,
          status.st_ctim.tv_nsec};
}

SetupResult<std::vector<std::string>> files_in(const std::string& directory) {
  namespace fs = std::filesystem;
  std::vector<std::string> files;
  std::error_code error, ignored;
  for (fs::directory_iterator at(directory, error); !error && at != fs::directory_iterator();
       at.increment(error)) {
    if (at->path().filename().string().starts_with('.')) continue;
    if (at->is_regular_file(ignored) || !fs::exists(at->path(), ignored))
      files.push_back(at->path().string());
  }
  if (error) return SetupError{"cannot read the directory " + directory + ": " + error.message()};
  std::ranges::sort(files);
  return files;
}

SetupResult<std::vector<std::string>> der_objects_in(std::string_view bytes,
                                                     std::string_view label) {
  if (begins_like_der(bytes)) return split_der(bytes);
  if (bytes.empty()) return SetupError{"it is empty"};
  if (bytes.find('\0') != bytes.npos)
    return SetupError{"it is neither DER, nor PEM in ASCII or UTF-8"};
  const std::unique_ptr<BIO, decltype(&BIO_free)> text(
      BIO_new_mem_buf(bytes.data(), static_cast<int>(bytes.size())), BIO_free);
  std::vector<std::string> objects;
  char *name = nullptr, *header = nullptr;
  unsigned char* data = nullptr;
  for (long size = 0; text && PEM_read_bio(text.get(), &name, &header, &data, &size) == 1;) {
    if (name == label) objects.emplace_back(data, data + size);
    OPENSSL_free(name);
    OPENSSL_free(header);
    OPENSSL_free(data);
  }
  if (ERR_GET_REASON(ERR_peek_last_error()) != PEM_R_NO_START_LINE)
    return SetupError{take_openssl_error()};
  ERR_clear_error();
  return objects;
}

SetupResult<std::vector<std::string>> read_der_objects(const std::string& file,
                                                       std::string_view label) {
  std::error_code error;
  const std::uintmax_t size = std::filesystem::file_size(file, error);
  if (error) return SetupError{file + ": " + error.message()};
  if (size > kLargestDerFile) return SetupError{file + ": it is larger than 64 MiB"};
  std::string bytes(size, '\0');
  if (!std::ifstream(file, std::ios::binary).read(bytes.data(), std::ssize(bytes)))
    return SetupError{file + ": it cannot be read"};
  auto objects = der_objects_in(bytes, label);
  if (!objects) return SetupError{file + ": " + objects.error().reason};
  return objects;
}

}  // namespace coney
