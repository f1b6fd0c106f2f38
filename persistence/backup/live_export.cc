#include "persistence/backup/live_export.h"

#include <cassert>

#include "persistence/definitions/sqlite.h"

namespace coney {

StorageResult<void> LiveExport::begin() {
  auto names = real_file_system().list(data_.wal_path());
  if (!names) return names.error();
  first_log_files_ = std::move(*names);
  return open_segments(data_, segments_);
}

StorageResult<void> LiveExport::cut(LogPosition end) {
  assert(!queues_);
  if (auto opened = open_segments(data_, segments_); !opened) return opened;
  auto held = HeldFiles::hold(data_, segments_, end);
  if (!held) return held.error();
  cuts_.push_back(std::move(*held));
  return {};
}

StorageResult<void> LiveExport::select(ExportOrder order) {
  assert(!cuts_.empty() && !queues_);
  queues_.emplace(data_, std::move(order));
  for (const auto& view : cuts_) {
    if (auto done = queues_->read(*view, view == cuts_.back()); !done) return done;
  }
  for (const auto& [name, segment] : segments_) {
    if (auto kept = check_chunks_were_kept(segment); !kept) return kept;
  }
  return check_log_was_kept(data_, first_log_files_);
}

StorageResult<void> LiveExport::select_definitions() {
  const auto database = sqlite::Database::copy_of(data_.definitions_path(), nullptr);
  if (!database) return database.error();
  auto bytes = database->serialize();
  if (!bytes) return bytes.error();
  append_export_part(ExportedDefinitions{std::move(*bytes)}, bytes_);
  return {};
}

std::string LiveExport::read(std::size_t most) {
  while (queues_ && bytes_.size() - taken_ < most) {
    const auto part = queues_->next();
    if (!part) break;
    bytes_.erase(0, std::exchange(taken_, 0));
    append_export_part(*part, bytes_);
  }
  std::string piece = bytes_.substr(taken_, most);
  taken_ += piece.size();
  return piece;
}

}  // namespace coney
