#pragma once
// deliveries.map: for every stored queue, how far it has delivered. All of it is in memory; what
// changes is written to the file and survives the end of the process. The operating system brings
// it to the disk when it likes, so that power loss may bring back older marks. The header therefore
// names the boot in which the map is in use. persistence/FORMAT.md has the bytes.

#include <cstdint>
#include <filesystem>
#include <memory>
#include <mutex>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <unordered_map>
#include <vector>

#include "persistence/deliveries/delivery_mark.h"
#include "persistence/file/file.h"
#include "persistence/storage_error.h"
#include "persistence/stored_ids.h"

namespace coney {

class DeliveryMap;

// A queue's place in the map, to be copied at will. The queue's shard only.
class DeliverySlot {
 public:
  DeliverySlot() = default;  // no place: what is marked there is forgotten
  explicit operator bool() const { return word_ != nullptr; }

 private:
  friend class DeliveryMap;
  friend class DeliveryMarks;
  DeliverySlot(StoredQueueId queue, std::uint64_t* word, std::uint32_t number)
      : queue_(queue), word_(word), number_(number) {}

  StoredQueueId queue_{};
  std::uint64_t* word_ = nullptr;
  std::uint32_t number_ = 0;
};

// What the queues of one shard have delivered since the last write(). That shard only. REQUIRES:
// the map is there.
class DeliveryMarks {
 public:
  // Everything of the queue below `next` may have been seen by a consumer. Never lower it.
  // REQUIRES: the queue was not released.
  void set(const DeliverySlot& slot, QueuePosition next);
  // Into the file, many marks in few calls; to be called before the messages leave. What could not
  // be written is so with the next call. Errors: kNoSpace, kIo.
  StorageResult<void> write(DeliveryMap& map);

 private:
  std::vector<std::uint32_t> changed_;  // numbers of slots
};

class DeliveryMap {
 public:
  struct Report {
    std::uint64_t queues = 0;
    std::uint64_t damaged = 0;  // slots; their queues have no mark
    bool damaged_header =
        false;  // the file was not a map: it is in quarantine/, and a new one begun
  };

  // Creates the file when there is none. `quarantine` is the directory for one that is damaged.
  // Errors: kCannotOpen, kOtherVersion, kNoSpace, kIo.
  static StorageResult<std::unique_ptr<DeliveryMap>> open(FileSystem& files,
                                                          const std::filesystem::path& path,
                                                          const std::filesystem::path& quarantine);
  // What open() would report of the file; changes nothing. No file: nothing. Errors: kCannotOpen,
  // kOtherVersion, kIo.
  static StorageResult<Report> inspect(FileSystem& files, const std::filesystem::path& path);
  DeliveryMap(const DeliveryMap&) = delete;
  DeliveryMap& operator=(const DeliveryMap&) = delete;

  const Report& report() const { return report_; }

  // The map was in use when its machine went down, so the marks may be too low.
  bool is_of_other_boot(std::string_view boot_id) const;
  // Stores the boot on the disk, before any message is delivered. Errors: kNoSpace, kIo.
  StorageResult<void> begin_use(std::string_view boot_id);
  // Stores the marks, and then that they are complete. Errors: kNoSpace, kIo.
  StorageResult<void> end_use();

  // Any thread, as are the following. The queue's mark; nullopt when it has none, because it is new
  // or its slot was damaged: if it has messages, any of them may have been delivered.
  std::optional<QueuePosition> find(StoredQueueId queue) const;
  // The queue's slot; a new one is marked 0. Errors: kNoSpace, kIo: the queue then does without.
  // REQUIRES: queue != 0.
  StorageResult<DeliverySlot> slot(StoredQueueId queue);
  // The queue was deleted; another one may get its slot. No matter if it has none.
  void release(StoredQueueId queue);
  // All queues and lanes that have a slot.
  std::vector<StoredQueueId> queues() const;
  // Keeps these and their lanes and releases all others: queues that were deleted and whose release
  // did not reach the disk.
  void keep_only(std::span<const StoredQueueId> queues);
  // Brings the marks to the disk. At a stop; blocks.
  StorageResult<void> sync();

 private:
  friend class DeliveryMarks;
  using SlotNumber = std::uint32_t;
  struct Slot {
    std::uint64_t queue;
    std::uint64_t word;
  };
  // Memory and file grow piece by piece: what has been handed out never moves.
  static constexpr std::uint64_t kHeaderBytes = 4096;
  static constexpr std::uint64_t kPieceBytes = 64 * 1024;
  static constexpr std::uint64_t kPieceSlots = kPieceBytes / sizeof(Slot);
  // Slots that are no farther apart are written at once, with those in between.
  static constexpr std::uint32_t kNear = 256;

  explicit DeliveryMap(std::unique_ptr<File> file) : file_(std::move(file)) {}

  StorageResult<void> write_header();
  StorageResult<void> load();
  void add_piece() { pieces_.push_back(std::make_unique<Slot[]>(kPieceSlots)); }
  StorageResult<void> grow();
  void take(SlotNumber number, std::vector<SlotNumber>& cleared);
  Slot& at(SlotNumber number) { return pieces_[number / kPieceSlots][number % kPieceSlots]; }
  void free(SlotNumber number);
  // Of each byte the newest is written, whoever has changed it. REQUIRES: mutex_ is held;
  // ascending.
  StorageResult<void> write(std::span<const SlotNumber> numbers);

  const std::unique_ptr<File> file_;
  Report report_;
  std::string boot_;  // As the header has it.
  mutable std::mutex mutex_;
  std::vector<std::unique_ptr<Slot[]>> pieces_;
  std::vector<SlotNumber> free_;
  std::unordered_map<StoredQueueId, SlotNumber> slots_;
  std::vector<Slot> to_write_;  // kept for its memory
};

}  // namespace coney
