#include "persistence/directory/data_directory.h"

#include <fcntl.h>
#include <sys/file.h>
#include <sys/stat.h>
#include <unistd.h>

#include <cassert>
#include <cerrno>
#include <charconv>
#include <cstring>
#include <fstream>
#include <optional>
#include <sstream>
#include <string>
#include <utility>

#include "persistence/file/file_kind.h"
#include "persistence/reserve/disk_reserve.h"
#include "persistence/system_error.h"

namespace coney {
namespace {

namespace fs = std::filesystem;

constexpr int kPlainFormat = 2, kStreamFormat = 3;
constexpr std::string_view kFormatWord = "coney-data ";

class Descriptor {
 public:
  explicit Descriptor(int number) : number_(number) {}
  Descriptor(const Descriptor&) = delete;
  Descriptor& operator=(const Descriptor&) = delete;
  ~Descriptor() {
    if (number_ >= 0) ::close(number_);
  }
  bool ok() const { return number_ >= 0; }
  int get() const { return number_; }
  int release() { return std::exchange(number_, -1); }

 private:
  int number_;
};

// Like mkdir -p, but only the owner may look in: password hashes and messages are in there.
StorageResult<void> create_owner_only(FileSystem& files, const fs::path& path) {
  std::error_code ignored;
  if (fs::is_directory(path, ignored)) return {};
  if (path.has_parent_path() && path.parent_path() != path) {
    if (auto parent = create_owner_only(files, path.parent_path()); !parent) return parent;
  }
  if (auto made = files.make_directory(path); !made) return made;
  if (fs::is_directory(path, ignored)) return {};
  return system_error(ENOTDIR, "cannot create", path);
}

bool on_one_device(const fs::path& a, const fs::path& b) {
  struct stat first, second;
  return ::stat(a.c_str(), &first) == 0 && ::stat(b.c_str(), &second) == 0 &&
         first.st_dev == second.st_dev;
}

// Whoever has made the directory and those above it, also a start that was killed, need not have
// synced that. Those that this process may not read are left to the system.
StorageResult<void> sync_way_to(FileSystem& files, fs::path path) {
  assert(path.is_absolute());
  for (fs::path parent = path.parent_path(); parent != path && on_one_device(path, parent);
       path = std::exchange(parent, parent.parent_path())) {
    const auto synced = files.sync_directory(parent);
    if (!synced && synced.error().code != StorageErrorCode::kCannotOpen) return synced;
  }
  return {};
}

std::optional<std::string> read_small_file(const fs::path& path) {
  std::ifstream in(path, std::ios::binary);
  if (!in) return std::nullopt;
  std::string content(256, '\0');
  in.read(content.data(), static_cast<std::streamsize>(content.size()));
  content.resize(static_cast<std::size_t>(in.gcount()));
  return content;
}

std::string holder(const fs::path& lock_path) {
  std::string content = read_small_file(lock_path).value_or("");
  int pid = 0;
  auto [end, error] = std::from_chars(content.data(), content.data() + content.size(), pid);
  return error == std::errc{} && pid > 0 ? "process " + std::to_string(pid) : "another process";
}

bool write_all(int file, std::string_view text) {
  while (!text.empty()) {
    ssize_t written = ::write(file, text.data(), text.size());
    if (written < 0 && errno == EINTR) continue;
    if (written < 0) return false;
    text.remove_prefix(static_cast<std::size_t>(written));
  }
  return true;
}

StorageResult<int> take_lock(const fs::path& directory) {
  fs::path path = directory / "lock";
  Descriptor file(::open(path.c_str(), O_RDWR | O_CREAT | O_CLOEXEC, 0600));
  if (!file.ok()) return system_error(errno, "cannot open", path);
  if (::flock(file.get(), LOCK_EX | LOCK_NB) != 0) {
    if (errno != EWOULDBLOCK) return system_error(errno, "cannot lock", path);
    return StorageError{StorageErrorCode::kLocked,
                        "data directory " + directory.string() + " is in use by " + holder(path)};
  }
  std::string pid = std::to_string(::getpid()) + "\n";
  while (::ftruncate(file.get(), 0) != 0 || !write_all(file.get(), pid)) {
    StorageError error = system_error(errno, "cannot write", path);
    if (error.code != StorageErrorCode::kNoSpace || !release_reserve_piece(directory)) return error;
  }
  return file.release();
}

std::string format_line(int version) {
  return std::string(kFormatWord) + std::to_string(version) + "\n";
}

// Complete or not there at all, whenever the machine stops.
StorageResult<void> write_format(FileSystem& files, const fs::path& directory) {
  fs::path path = directory / "format";
  fs::path draft = directory / "format.new";
  Descriptor file(::open(draft.c_str(), O_WRONLY | O_CREAT | O_TRUNC | O_CLOEXEC, 0600));
  const std::string line = format_line(kPlainFormat);
  bool written = file.ok() && write_all(file.get(), line) && ::fsync(file.get()) == 0 &&
                 ::rename(draft.c_str(), path.c_str()) == 0;
  if (!written) return system_error(errno, "cannot write", path);
  return files.sync_directory(directory);
}

// Only one byte changes, so this needs no space, and a crash or a backup sees one version or the
// other. It is written even if it reads as wanted, because an earlier sync may have failed.
StorageResult<void> change_format(const fs::path& directory, int version) {
  auto file = real_file_system().open(directory / "format", OpenMode::kReadWrite);
  if (!file) return file.error();
  if (auto written = (*file)->write_at(0, format_line(version)); !written) return written;
  return (*file)->sync();
}

std::optional<int> parse_format(std::string_view line) {
  if (!line.starts_with(kFormatWord) || !line.ends_with('\n')) return std::nullopt;
  line.remove_prefix(kFormatWord.size());
  line.remove_suffix(1);
  int version = 0;
  auto [end, error] = std::from_chars(line.data(), line.data() + line.size(), version);
  if (error != std::errc{} || end != line.data() + line.size() || version < 1) return std::nullopt;
  return version;
}

// None: the directory is new.
StorageResult<std::optional<int>> read_format(const fs::path& directory) {
  fs::path path = directory / "format";
  std::error_code error;
  if (!fs::exists(path, error) && !error) return std::optional<int>();
  auto content = read_small_file(path);
  if (error || !content) {
    return StorageError{StorageErrorCode::kCannotOpen, "cannot read " + path.string()};
  }
  auto version = parse_format(*content);
  if (!version) {
    return StorageError{StorageErrorCode::kCorrupt,
                        path.string() + " does not contain a valid data directory format version"};
  }
  if (*version > kStreamFormat) {
    return StorageError{StorageErrorCode::kOtherVersion,
                        "data directory " + directory.string() + " has format " +
                            std::to_string(*version) +
                            ", but this version of Coney supports formats up to " +
                            std::to_string(kStreamFormat) + ": run a newer version of Coney"};
  }
  return version;
}

StorageResult<void> create_folders(FileSystem& files, const DataDirectoryPaths& paths) {
  for (const fs::path& folder :
       {paths.wal_path(), paths.segments_path(), paths.spill_path(), paths.quarantine_path()}) {
    if (auto created = create_owner_only(files, folder); !created) return created;
  }
  return files.sync_directory(paths.path());
}

// `format` is written last: a directory that says it has the present version is complete.
StorageResult<void> bring_up_to_date(FileSystem& files, const DataDirectoryPaths& paths) {
  auto version = read_format(paths.path());
  if (!version) return version.error();
  if (auto created = create_folders(files, paths); !created) return created;
  if (*version >= kPlainFormat) return {};
  if (auto synced = sync_way_to(files, paths.path()); !synced) return synced;
  return write_format(files, paths.path());
}

StorageResult<void> remove_all(std::initializer_list<fs::path> paths) {
  for (const fs::path& path : paths) {
    std::error_code error;
    fs::remove_all(path, error);
    if (error) return system_error(error.value(), "cannot remove", path);
  }
  return {};
}

// A log or segment file is closed after 32 MiB and one more message, far below this size.
constexpr std::uint64_t kLargestDataFile = std::uint64_t{2} << 30;

// Recovery would take a FIFO for a missing file, and would read a huge file into memory.
StorageResult<void> check_files(const DataDirectoryPaths& paths) {
  std::vector<fs::path> files{paths.path() / "lock", paths.path() / "format",
                              paths.deliveries_path()};
  for (const fs::path& folder : {paths.wal_path(), paths.segments_path()}) {
    std::error_code error;
    for (fs::directory_iterator at(folder, error), end; !error && at != end; at.increment(error)) {
      const fs::path extension = at->path().extension();
      if (extension == ".wal" || extension == ".seg") files.push_back(at->path());
    }
  }
  for (const fs::path& file : files) {
    if (auto checked = check_file_kind(file, kLargestDataFile); !checked) return checked;
  }
  return check_file_kind(paths.definitions_path());
}

StorageResult<fs::path> absolute_path(const fs::path& path) {
  if (path.empty()) {
    return StorageError{StorageErrorCode::kCannotOpen, "the data directory path is empty"};
  }
  std::error_code error;
  fs::path absolute = fs::absolute(path, error).lexically_normal();
  if (error) return system_error(error.value(), "cannot find data directory", path);
  if (!absolute.has_filename()) absolute = absolute.parent_path();
  return absolute;
}

}  // namespace

StorageResult<DataDirectory> DataDirectory::open(const fs::path& path, FileSystem& files) {
  auto absolute = absolute_path(path);
  if (!absolute) return absolute.error();
  if (auto created = create_owner_only(files, *absolute); !created) return created.error();
  if (auto checked = check_files(DataDirectoryPaths(*absolute)); !checked) return checked.error();
  auto lock = take_lock(*absolute);
  if (!lock) return lock.error();
  DataDirectory directory(std::move(*absolute), *lock);
  if (auto done = bring_up_to_date(files, directory); !done) return done.error();
  return directory;
}

// Messages first, and for good: without their definitions they would keep the node from starting.
StorageResult<void> DataDirectory::clear() {
  assert(lock_ >= 0);  // Only the holder of the lock may remove files.
  const std::string definitions = definitions_path().string(), cluster = cluster_path().string();
  auto cleared =
      remove_all({inventory_path(), wal_path(), segments_path(), spill_path(), deliveries_path()});
  if (cleared) cleared = real_file_system().sync_directory(path());
  for (const std::string& database : {history_path().string(), audit_path().string(),
                                      records_path().string(), definitions, cluster}) {
    if (!cleared) break;
    cleared = remove_all({database + "-wal", database + "-shm", database + "-journal", database});
  }
  if (cleared) cleared = remove_all({restored_path()});
  if (cleared) cleared = create_folders(real_file_system(), *this);
  if (!cleared || !has_stream_formats(*this)) return cleared;
  return change_format(path(), kPlainFormat);
}

bool DataDirectory::has_stream_formats(const DataDirectoryPaths& directory) {
  const auto version = read_format(directory.path());
  return !version || *version == kStreamFormat;
}

StorageResult<void> DataDirectory::use_stream_formats(const DataDirectoryPaths& directory) {
  return change_format(directory.path(), kStreamFormat);
}

StorageResult<DataDirectoryPaths> DataDirectory::inspect(const fs::path& path) {
  auto absolute = absolute_path(path);
  if (!absolute) return absolute.error();
  if (auto checked = check_files(DataDirectoryPaths(*absolute)); !checked) return checked.error();
  auto version = read_format(*absolute);
  if (!version) return version.error();
  if (!*version) {
    return StorageError{StorageErrorCode::kCannotOpen,
                        absolute->string() + " is not a Coney data directory"};
  }
  return DataDirectoryPaths(std::move(*absolute));
}

DataDirectory::DataDirectory(DataDirectory&& other) noexcept
    : DataDirectoryPaths(std::move(other)), lock_(std::exchange(other.lock_, -1)) {}

DataDirectory::~DataDirectory() {
  // The file stays: removing it would let two processes lock two different files of this name.
  if (lock_ >= 0) ::close(lock_);
}

}  // namespace coney
