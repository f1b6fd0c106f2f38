#include "persistence/recovery/check.h"

#include <fcntl.h>
#include <sys/file.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <sstream>
#include <unordered_map>
#include <utility>
#include <vector>

#include "persistence/definitions/definition_store.h"
#include "persistence/deliveries/delivery_map.h"
#include "persistence/directory/data_directory.h"
#include "persistence/recovery/missing_definitions.h"
#include "persistence/recovery/recovery.h"
#include "persistence/segments/segment_directory.h"
#include "persistence/segments/segment_scan.h"

namespace coney {
namespace {

namespace fs = std::filesystem;

// Like DataDirectory, but without making anything.
bool is_in_use(const fs::path& directory) {
  int file = ::open((directory / "lock").c_str(), O_RDONLY | O_CLOEXEC);
  if (file < 0) return false;
  bool locked = ::flock(file, LOCK_SH | LOCK_NB) != 0 && errno == EWOULDBLOCK;
  ::close(file);
  return locked;
}

class Checking {
 public:
  Checking(FileSystem& files, const DataDirectoryPaths& paths) : files_(files), paths_(paths) {}

  StorageResult<CheckReport> run() {
    if (is_in_use(paths_.path())) {
      return StorageError{StorageErrorCode::kLocked,
                          "data directory " + paths_.path().string() + " is in use"};
    }
    if (auto missing = find_missing_definitions(files_, paths_)) return *missing;
    auto stored = DefinitionStore::read(paths_.definitions_path());
    if (!stored) return stored.error();
    SegmentScanOptions options;
    options.read_everything = true;
    options.repair = false;
    auto segments = scan_segments(files_, paths_, options);
    if (!segments) return segments.error();
    auto recovery =
        recover(files_, paths_, {stored->queue_ids, stored->next_queue_id}, nullptr, false);
    if (!recovery) return recovery.error();
    text_ << paths_.path().string() << '\n';
    tell_log(recovery->log);
    tell_segments(segments->report);
    tell_queues(*stored, *recovery);
    if (auto told = tell_marks(); !told) return told.error();
    text_ << (report_.sound ? "No damage was found.\n" : "Damage was found.\n");
    report_.text = std::move(text_).str();
    return std::move(report_);
  }

 private:
  void damage(const std::string& what) {
    report_.sound = false;
    text_ << "  damaged: " << what << '\n';
  }

  void tell_log(const LogReport& log) {
    text_ << "log: " << log.files.size() << " files, " << log.records << " records\n";
    for (const LogFileReport& file : log.files) {
      text_ << "  " << log_format::file_name(file.number) << ": " << file.bytes << " bytes, "
            << file.blocks << " blocks, " << file.records << " records\n";
    }
    if (log.torn_bytes != 0) {
      text_ << "  " << log.torn_bytes
            << " bytes at the end of the log belong to an incomplete write\n";
    }
    if (log.open_transactions != 0) {
      text_ << "  " << log.open_transactions << " transactions were not committed\n";
    }
    for (const std::string& problem : log.problems) damage(problem);
  }

  void tell_segments(const SegmentScanReport& segments) {
    text_ << "segments: " << segments.files << " files, " << segments.chunks << " chunks, "
          << segments.messages << " messages, " << segments.bytes << " bytes\n";
    if (segments.torn_bytes != 0) {
      text_ << "  " << segments.torn_bytes << " bytes belong to incomplete writes\n";
    }
    if (segments.damaged_chunks != 0 || segments.damaged_bytes != 0) {
      damage(std::to_string(segments.damaged_chunks) + " chunks, " +
             std::to_string(segments.damaged_bytes) + " bytes, at least " +
             std::to_string(segments.damaged_messages) + " messages");
    }
    for (const std::string& loss : segments.incomplete_files) damage(loss);
    for (const std::string& write : segments.unfinished) text_ << "  " << write << '\n';
    for (const StorageError& error : segments.errors) {
      // A file that cannot be read; what is corrupt was counted.
      if (error.code != StorageErrorCode::kCorrupt) report_.sound = false;
      text_ << "  " << error.message << '\n';
    }
  }

  void tell_queues(const StoredDefinitions& stored, const Recovery& recovery) {
    const auto& queues = stored.definitions.queues;
    std::uint64_t messages = 0;
    std::unordered_map<StoredQueueId, Contents> contents;  // of all lanes of a queue
    for (const auto& [id, queue] : recovery.queues) {
      std::uint64_t missing = 0;
      for (const RecoveredChunk& chunk : queue.chunks) {
        if (is_placeholder(chunk.place)) missing += chunk.count;
      }
      messages += queue.count() - missing;
      contents[stored_queue(id)].messages += queue.count() - missing;
      contents[stored_queue(id)].missing += missing;
      contents[stored_queue(id)].in_log += queue.count_in_log();
    }
    text_ << "queues: " << queues.size() << " durable, " << messages << " messages\n";
    for (std::size_t i = 0; i < queues.size(); ++i) {
      const Contents& queue = contents[stored.queue_ids[i]];
      text_ << "  vhost '" << queues[i].vhost << "', queue '" << queues[i].name
            << "': " << queue.messages << " messages, " << queue.in_log
            << " of them in the log only\n";
      const auto group = recovery.groups.find(stored.queue_ids[i]);
      if (group != recovery.groups.end()) tell_group(group->second);
      if (queue.missing != 0) {
        text_ << "    " << queue.missing << " more messages of its last checkpoint are in no file: "
              << "either they have left the queue since, or a segment file is missing\n";
      }
    }
    if (recovery.deleted_queues != 0) {
      text_ << "  " << recovery.deleted_queues
            << " deleted queues have leftover data, which the next start removes\n";
    }
    std::uint64_t lost = 0;
    for (const auto& [id, queue] : recovery.lost) lost += queue.count();
    if (lost != 0) {
      damage("the definitions do not contain the queues of " + std::to_string(lost) +
             " messages, which the next start moves to quarantine/");
    }
  }

  struct Contents {
    std::uint64_t messages = 0, in_log = 0, missing = 0;
  };

  void tell_group(const GroupStart& group) {
    text_ << "    replicated: " << group.snapshot.members.size() << " members, term " << group.term
          << ", " << group.commit << " entries committed, " << group.entries.size()
          << " after the snapshot\n";
  }

  StorageResult<void> tell_marks() {
    auto marks = DeliveryMap::inspect(files_, paths_.deliveries_path());
    if (!marks) return marks.error();
    text_ << "deliveries.map: delivery positions of " << marks->queues << " queues\n";
    if (marks->damaged_header)
      damage("the header is invalid: messages may be marked as redelivered");
    if (marks->damaged != 0) {
      damage(std::to_string(marks->damaged) +
             " queues' delivery positions: all messages of these queues will be marked as "
             "redelivered");
    }
    return {};
  }

  FileSystem& files_;
  const DataDirectoryPaths& paths_;
  CheckReport report_;
  std::ostringstream text_;
};

}  // namespace

StorageResult<CheckReport> check_data_directory(FileSystem& files, const fs::path& directory) {
  auto paths = DataDirectory::inspect(directory);
  if (!paths) return paths.error();
  return Checking(files, *paths).run();
}

}  // namespace coney
