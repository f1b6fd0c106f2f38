#include "broker/protocols/mqtt/state/repetitions.h"

#include <charconv>
#include <string>
#include <vector>

namespace coney {
namespace {

constexpr std::string_view kRepeated{"\0repeated ", 10};

std::string key_of_lineage(std::uint64_t lineage) {
  return std::string(kRepeated) + std::to_string(lineage);
}

}  // namespace

bool Repetitions::owns(std::string_view key) {
  return key.starts_with(kRepeated);
}

void Repetitions::on_change(std::string_view key, const KeyedIndex::Entry* before,
                            const KeyedIndex::Entry* now) {
  std::uint64_t lineage = 0;
  std::from_chars(key.data() + kRepeated.size(), key.data() + key.size(), lineage);
  if (before) {
    by_age_.erase({before->position, lineage});
    tokens_.drop_repeated(lineage);
  }
  if (now) {
    by_age_.emplace(now->position, lineage);
    tokens_.add_repeated(lineage);
  }
}

// An odd seed is from a cluster with release 0.4.0, and has no lineage.
void Repetitions::store_new_ones(const SessionRecord& record) {
  for (const std::uint64_t seed : record.repeated) {
    const std::uint64_t lineage = lineage_of(seed);
    if (seed % 2 != 0 || tokens_.is_repeated(lineage) || storing_ == kMostKept) continue;
    ++storing_;
    table_.log->write({key_of_lineage(lineage), {}, ""}, [this] { --storing_; });
  }
}

void Repetitions::tick() {
  if (removing_ != 0) return;
  std::vector<std::string> keys;
  for (auto oldest = by_age_.begin(); by_age_.size() - keys.size() > kMostKept; ++oldest)
    keys.push_back(key_of_lineage(oldest->second));
  removing_ = keys.size();
  for (const std::string& key : keys) table_.log->write({key}, [this] { --removing_; });
}

}  // namespace coney
