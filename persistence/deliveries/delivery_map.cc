#include "persistence/deliveries/delivery_map.h"

#include <algorithm>
#include <array>
#include <atomic>
#include <cassert>
#include <cstring>
#include <string>
#include <string_view>
#include <unordered_set>
#include <utility>

#include "persistence/file/crc32c.h"

namespace coney {
namespace {

namespace fs = std::filesystem;

// The header: magic, version, checksum of both; zeros up to the first slot.
constexpr std::string_view kMagic = "CONEYDLV";
constexpr std::uint32_t kVersion = 1;
struct Header {
  std::array<char, 8> magic;
  std::uint32_t version;
  std::uint32_t crc;
};
static_assert(sizeof(Header) == 16);

// The boot stands behind the header, padded with zeros.
constexpr std::size_t kBootBytes = 48;

std::string padded(std::string_view boot_id) {
  std::string field(boot_id);
  field.resize(kBootBytes);
  return field;
}

std::uint32_t header_crc(const Header& header) {
  return crc32c({reinterpret_cast<const char*>(&header), offsetof(Header, crc)});
}

// Shards mark while others write what lies around it.
std::uint64_t load_word(std::uint64_t& word) {
  return std::atomic_ref(word).load(std::memory_order_relaxed);
}
void store_word(std::uint64_t& word, std::uint64_t value) {
  std::atomic_ref(word).store(value, std::memory_order_relaxed);
}

template <typename T, std::size_t kCount>
std::span<char> bytes_of(std::span<T, kCount> values) {
  return {reinterpret_cast<char*>(values.data()), values.size_bytes()};
}

enum class Kind : std::uint8_t { kMap, kEmpty, kSomethingElse };

StorageResult<Kind> kind_of(File& file, const fs::path& path) {
  std::array<Header, 1> header{};
  const auto read = file.read_at(0, bytes_of(std::span(header)));
  if (!read) return read.error();
  const std::span<char> bytes = bytes_of(std::span(header));
  if (std::ranges::all_of(bytes, [](char byte) { return byte == 0; })) return Kind::kEmpty;
  const auto& [magic, version, crc] = header[0];
  if (std::string_view(magic.data(), magic.size()) != kMagic) return Kind::kSomethingElse;
  if (crc != header_crc(header[0])) return Kind::kSomethingElse;
  if (version <= kVersion) return Kind::kMap;
  return StorageError{
      StorageErrorCode::kOtherVersion,
      path.string() + " has format " + std::to_string(version) + ": run a newer version of Coney"};
}

}  // namespace

// --- marks ---------------------------------------------------------------------------------------

void DeliveryMarks::set(const DeliverySlot& slot, QueuePosition next) {
  if (!slot) return;
  const std::uint64_t word = encode_mark(slot.queue_, next);
  if (load_word(*slot.word_) == word) return;
  store_word(*slot.word_, word);
  if (changed_.empty() || changed_.back() != slot.number_) changed_.push_back(slot.number_);
}

StorageResult<void> DeliveryMarks::write(DeliveryMap& map) {
  if (changed_.empty()) return {};
  if (changed_.size() > 1) {
    std::ranges::sort(changed_);
    changed_.erase(std::unique(changed_.begin(), changed_.end()), changed_.end());
  }
  std::lock_guard lock(map.mutex_);
  auto written = map.write(changed_);
  if (written) changed_.clear();
  return written;
}

// --- opening -------------------------------------------------------------------------------------

StorageResult<std::unique_ptr<DeliveryMap>> DeliveryMap::open(FileSystem& files,
                                                              const fs::path& path,
                                                              const fs::path& quarantine) {
  auto file = files.open(path, OpenMode::kCreate);
  if (!file) return file.error();
  const auto kind = kind_of(**file, path);
  if (!kind) return kind.error();
  if (*kind == Kind::kSomethingElse) {
    if (auto made = files.make_directory(quarantine); !made) return made.error();
    if (auto moved = files.rename(path, quarantine / path.filename()); !moved) {
      return moved.error();
    }
    auto fresh = open(files, path, quarantine);
    if (fresh) (*fresh)->report_.damaged_header = true;
    return fresh;
  }
  std::unique_ptr<DeliveryMap> map(new DeliveryMap(std::move(*file)));
  if (*kind == Kind::kEmpty) {
    if (auto written = map->write_header(); !written) return written.error();
  }
  if (auto loaded = map->load(); !loaded) return loaded.error();
  return map;
}

StorageResult<void> DeliveryMap::write_header() {
  std::array<char, kHeaderBytes> page{};
  Header header{};
  kMagic.copy(header.magic.data(), header.magic.size());
  header.version = kVersion;
  header.crc = header_crc(header);
  std::memcpy(page.data(), &header, sizeof header);
  const auto written = file_->write_at(0, std::string_view(page.data(), page.size()));
  if (!written) return written;
  return file_->sync();
}

StorageResult<void> DeliveryMap::load() {
  const auto size = file_->size();
  if (!size) return size.error();
  boot_ = padded({});
  if (const auto read = file_->read_at(sizeof(Header), boot_); !read) return read.error();
  std::vector<SlotNumber> cleared;
  for (std::uint64_t at = kHeaderBytes; at < *size; at += kPieceBytes) {
    add_piece();
    const auto read = file_->read_at(at, bytes_of(std::span(pieces_.back().get(), kPieceSlots)));
    if (!read) return read.error();
  }
  for (auto number = static_cast<SlotNumber>(pieces_.size() * kPieceSlots); number-- > 0;) {
    take(number, cleared);
  }
  std::ranges::sort(cleared);
  (void)write(cleared);  // else the next start does it
  report_.queues = slots_.size();
  return {};
}

void DeliveryMap::take(SlotNumber number, std::vector<SlotNumber>& cleared) {
  Slot& slot = at(number);
  if (slot.queue == 0) return free_.push_back(number);
  const StoredQueueId queue{slot.queue};
  if (decode_mark(queue, slot.word)) {
    const auto [known, added] = slots_.try_emplace(queue, number);
    if (added) return;
    // Two of one queue: the higher mark errs on the safe side.
    Slot& other = at(known->second);
    if (other.word < slot.word) std::swap(other.word, slot.word);
    cleared.push_back(known->second);
  }
  ++report_.damaged;
  free(number);
  cleared.push_back(number);
}

StorageResult<DeliveryMap::Report> DeliveryMap::inspect(FileSystem& files, const fs::path& path) {
  const auto names = files.list(path.parent_path());
  if (!names) return names.error();
  if (std::ranges::find(*names, path.filename().string()) == names->end()) return Report{};
  const auto file = files.open(path, OpenMode::kRead);
  if (!file) return file.error();
  const auto kind = kind_of(**file, path);
  if (!kind) return kind.error();
  Report report;
  report.damaged_header = *kind == Kind::kSomethingElse;
  if (*kind != Kind::kMap) return report;
  std::unordered_set<std::uint64_t> queues;
  std::vector<Slot> slots(kPieceSlots);
  for (std::uint64_t at = kHeaderBytes;; at += kPieceBytes) {
    const auto read = (*file)->read_at(at, bytes_of(std::span(slots)));
    if (!read) return read.error();
    for (const Slot& slot : std::span(slots).first(*read / sizeof(Slot))) {
      if (slot.queue == 0) continue;
      const bool good = decode_mark(StoredQueueId{slot.queue}, slot.word).has_value();
      if (!good || !queues.insert(slot.queue).second) ++report.damaged;
    }
    if (*read < kPieceBytes) break;
  }
  report.queues = queues.size();
  return report;
}

// --- slots ---------------------------------------------------------------------------------------

// The file gets the space now, so that marks do not need any: most disks write in place.
StorageResult<void> DeliveryMap::grow() {
  const std::uint64_t end = kHeaderBytes + (pieces_.size() + 1) * kPieceBytes;
  if (auto allocated = file_->allocate(end); !allocated) return allocated;
  add_piece();
  const auto slots = static_cast<SlotNumber>(pieces_.size() * kPieceSlots);
  for (SlotNumber number = slots; number-- > slots - kPieceSlots;) free_.push_back(number);
  return {};
}

StorageResult<void> DeliveryMap::write(std::span<const SlotNumber> numbers) {
  while (!numbers.empty()) {
    const SlotNumber first = numbers.front();
    std::size_t count = 1;
    while (count < numbers.size() && numbers[count] - numbers[count - 1] <= kNear &&
           numbers[count] / kPieceSlots == first / kPieceSlots) {
      ++count;
    }
    to_write_.clear();
    for (SlotNumber number = first; number <= numbers[count - 1]; ++number) {
      to_write_.push_back({at(number).queue, load_word(at(number).word)});
    }
    const std::span<char> bytes = bytes_of(std::span(to_write_));
    const std::uint64_t offset = kHeaderBytes + std::uint64_t{first} * sizeof(Slot);
    auto written = file_->write_at(offset, std::string_view(bytes.data(), bytes.size()));
    if (!written) return written;
    numbers = numbers.subspan(count);
  }
  return {};
}

void DeliveryMap::free(SlotNumber number) {
  at(number).queue = 0;
  store_word(at(number).word, 0);
  free_.push_back(number);
}

std::optional<QueuePosition> DeliveryMap::find(StoredQueueId queue) const {
  std::lock_guard lock(mutex_);
  const auto found = slots_.find(queue);
  if (found == slots_.end()) return std::nullopt;
  Slot& slot = pieces_[found->second / kPieceSlots][found->second % kPieceSlots];
  return decode_mark(queue, load_word(slot.word));
}

StorageResult<DeliverySlot> DeliveryMap::slot(StoredQueueId queue) {
  assert(queue != StoredQueueId{});
  std::lock_guard lock(mutex_);
  if (const auto found = slots_.find(queue); found != slots_.end()) {
    return DeliverySlot(queue, &at(found->second).word, found->second);
  }
  if (free_.empty()) {
    if (auto grown = grow(); !grown) return grown.error();
  }
  const SlotNumber number = free_.back();
  free_.pop_back();
  at(number).queue = static_cast<std::uint64_t>(queue);
  store_word(at(number).word, encode_mark(queue, 0));
  (void)write({&number, 1});  // else it is with the first mark
  slots_.emplace(queue, number);
  return DeliverySlot(queue, &at(number).word, number);
}

// What cannot be written is released at the next start.
void DeliveryMap::release(StoredQueueId queue) {
  std::lock_guard lock(mutex_);
  const auto found = slots_.find(queue);
  if (found == slots_.end()) return;
  const SlotNumber number = found->second;
  slots_.erase(found);
  free(number);
  (void)write({&number, 1});
}

std::vector<StoredQueueId> DeliveryMap::queues() const {
  std::lock_guard lock(mutex_);
  std::vector<StoredQueueId> queues;
  for (const auto& [queue, slot] : slots_) queues.push_back(queue);
  return queues;
}

void DeliveryMap::keep_only(std::span<const StoredQueueId> queues) {
  const std::unordered_set<StoredQueueId> kept(queues.begin(), queues.end());
  std::lock_guard lock(mutex_);
  std::vector<SlotNumber> released;
  std::erase_if(slots_, [&](const auto& entry) {
    if (kept.contains(stored_queue(entry.first))) return false;
    free(entry.second);
    released.push_back(entry.second);
    return true;
  });
  std::ranges::sort(released);
  (void)write(released);
}

bool DeliveryMap::is_of_other_boot(std::string_view boot_id) const {
  return boot_ != padded({}) && boot_ != padded(boot_id);
}

StorageResult<void> DeliveryMap::begin_use(std::string_view boot_id) {
  boot_ = padded(boot_id);
  if (auto written = file_->write_at(sizeof(Header), boot_); !written) return written;
  return sync();
}

StorageResult<void> DeliveryMap::end_use() {
  if (auto synced = sync(); !synced) return synced;
  return begin_use({});
}

StorageResult<void> DeliveryMap::sync() {
  return file_->sync();
}

}  // namespace coney
