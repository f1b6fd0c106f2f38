#include "persistence/backup/manifest.h"

#include <algorithm>
#include <iomanip>
#include <sstream>

#include "persistence/file/crc32c.h"

namespace coney {
namespace {

constexpr std::string_view kFirstWord = "coney-backup ";
constexpr std::string_view kFirstLine = "coney-backup 1\n";
constexpr std::string_view kFirstLineOfCluster = "coney-backup 1 cluster\n";
constexpr std::string_view kDefinitions = "definitions.sqlite";

std::string last_line_for(std::string_view text) {
  return "end " + std::to_string(crc32c(text)) + "\n";
}

bool is_numbered(std::string_view name, std::string_view folder, std::string_view ending) {
  constexpr std::size_t kDigits = 16;
  return name.size() == folder.size() + kDigits + ending.size() && name.starts_with(folder) &&
         name.ends_with(ending) &&
         name.substr(folder.size(), kDigits).find_first_not_of("0123456789abcdef") == name.npos;
}

}  // namespace

bool is_backup_file(std::string_view name) {
  return name == "format" || name == kDefinitions || name == "cluster.sqlite" ||
         is_numbered(name, "wal/", ".wal") || is_numbered(name, "segments/", ".seg");
}

std::uint64_t Manifest::bytes() const {
  std::uint64_t sum = 0;
  for (const BackupFile& file : files) sum += file.size;
  return sum;
}

std::string encode_manifest(const Manifest& manifest) {
  std::ostringstream lines;
  lines << (manifest.is_of_cluster ? kFirstLineOfCluster : kFirstLine) << std::quoted(manifest.node)
        << ' ' << manifest.time << '\n';
  for (const BackupFile& file : manifest.files) {
    lines << file.name << ' ' << file.size << ' ' << file.checksum << '\n';
  }
  for (const std::string& gap : manifest.gaps) lines << "gap " << std::quoted(gap) << '\n';
  const std::string text = std::move(lines).str();
  return text + last_line_for(text);
}

StorageResult<Manifest> decode_manifest(std::string_view text) {
  const StorageError damaged{StorageErrorCode::kCorrupt, "the backup's manifest is damaged"};
  Manifest manifest;
  manifest.is_of_cluster = text.starts_with(kFirstLineOfCluster);
  if (!text.starts_with(kFirstLine) && !manifest.is_of_cluster) {
    if (!text.starts_with(kFirstWord) || text.find('\r') != text.npos) return damaged;
    return StorageError{StorageErrorCode::kOtherVersion,
                        "the backup needs a newer version of Coney"};
  }
  const std::string_view content = text.substr(0, text.rfind('\n', text.size() - 2) + 1);
  if (content.empty() || text.substr(content.size()) != last_line_for(content)) return damaged;
  std::istringstream words{std::string(content.substr(content.find('\n')))};
  if (!(words >> std::quoted(manifest.node) >> manifest.time)) return damaged;
  for (BackupFile file; words >> file.name;) {
    if (manifest.is_of_cluster && file.name == "gap") {
      if (!(words >> std::quoted(manifest.gaps.emplace_back()))) return damaged;
      continue;
    }
    if (!(words >> file.size >> file.checksum) || !is_backup_file(file.name)) return damaged;
    manifest.files.push_back(file);
  }
  if (std::ranges::count(manifest.files, kDefinitions, &BackupFile::name) != 1) return damaged;
  return manifest;
}

}  // namespace coney
