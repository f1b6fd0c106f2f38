#include "persistence/backup/held_files.h"

#include <algorithm>

#include "persistence/segments/segment_directory.h"
#include "persistence/segments/unlisting.h"

namespace coney {

// A file that has vanished has passed its messages on to newer files, so the list is read again.
StorageResult<void> open_segments(const DataDirectoryPaths& data, OpenSegments& segments) {
  for (bool is_complete = false; !is_complete;) {
    const auto names = real_file_system().list(data.segments_path());
    if (!names) return names.error();
    is_complete = true;
    for (const std::string& name : *names) {
      const std::optional<SegmentNumber> number = parse_segment_name(name);
      if (!number || segments.contains(name)) continue;
      is_complete = false;
      auto file = real_file_system().open(data.segments_path() / name, OpenMode::kRead);
      std::error_code error;
      if (file) {
        const auto unlisted = unlisted_bytes(**file, *number);
        if (!unlisted) return unlisted.error();
        segments[name] = {std::move(*file), *number, *unlisted};
      } else if (std::filesystem::exists(data.segments_path() / name, error) || error) {
        return file.error();
      }
    }
  }
  return {};
}

StorageResult<void> check_log_was_kept(const DataDirectoryPaths& data,
                                       const std::vector<std::string>& names) {
  const auto present = real_file_system().list(data.wal_path());
  if (!present) return present.error();
  for (const std::string& name : names) {
    if (!log_format::parse_file_name(name) || std::ranges::binary_search(*present, name)) continue;
    return StorageError{StorageErrorCode::kIo,
                        "the broker has reused a log file during the backup; try again"};
  }
  return {};
}

StorageResult<void> check_chunks_were_kept(const HeldSegment& segment) {
  const auto unlisted = unlisted_bytes(*segment.file, segment.number);
  if (!unlisted) return unlisted.error();
  if (*unlisted == segment.unlisted) return {};
  return StorageError{StorageErrorCode::kIo,
                      "a replica has discarded its messages during the backup; try again"};
}

// The first bytes of a file.
class HeldFiles::Start final : public File {
 public:
  explicit Start(Held held) : held_(std::move(held)) {}

  StorageResult<std::size_t> read_at(std::uint64_t offset, std::span<char> into) override {
    const std::uint64_t left = held_.most_bytes - std::min(offset, held_.most_bytes);
    return held_.file->read_at(offset, into.first(std::min<std::uint64_t>(into.size(), left)));
  }
  StorageResult<std::uint64_t> size() override {
    const auto whole = held_.file->size();
    if (!whole) return whole.error();
    return std::min(*whole, held_.most_bytes);
  }

 private:
  StorageResult<void> write_at(std::uint64_t, std::span<const std::string_view>) override {
    return read_only();
  }
  StorageResult<void> sync() override { return read_only(); }
  StorageResult<void> write_out(std::uint64_t, std::uint64_t) override { return read_only(); }
  StorageResult<void> allocate(std::uint64_t) override { return read_only(); }
  StorageResult<void> truncate(std::uint64_t) override { return read_only(); }

  const Held held_;
};

StorageResult<std::unique_ptr<HeldFiles>> HeldFiles::hold(const DataDirectoryPaths& data,
                                                          const OpenSegments& segments,
                                                          LogPosition end) {
  auto held = std::make_unique<HeldFiles>();
  for (const auto& [name, segment] : segments)
    held->files_[data.segments_path() / name] = {segment.file};
  // The broker may still append to the newest segment. All before its last whole chunk is final.
  if (!segments.empty()) {
    const auto& [name, segment] = *segments.rbegin();
    const auto contents = read_segment(*segment.file, segment.number, false);
    if (!contents) return contents.error();
    if (!contents->closed && !contents->unreadable)
      held->files_[data.segments_path() / name].most_bytes = contents->end;
  }
  const auto names = real_file_system().list(data.wal_path());
  if (!names) return names.error();
  for (const std::string& name : *names) {
    const auto number = log_format::parse_file_name(name);
    if (!number || *number > end.file) continue;
    held->files_[data.wal_path() / name] = {nullptr, *number == end.file ? end.offset : UINT64_MAX};
  }
  return held;
}

StorageResult<std::unique_ptr<File>> HeldFiles::open(const Path& path, OpenMode mode) {
  if (mode != OpenMode::kRead) return read_only();
  const auto found = files_.find(path);
  if (found == files_.end())
    return StorageError{StorageErrorCode::kCannotOpen, path.string() + " is not held"};
  Held held = found->second;
  if (!held.file) {
    auto file = real_file_system().open(path, mode);
    if (!file) return file;
    held.file = std::move(*file);
  }
  return std::unique_ptr<File>(std::make_unique<Start>(std::move(held)));
}

StorageResult<std::vector<std::string>> HeldFiles::list(const Path& directory) {
  std::vector<std::string> names;
  for (const auto& [path, held] : files_) {
    if (path.parent_path() == directory) names.push_back(path.filename().string());
  }
  return names;
}

}  // namespace coney
