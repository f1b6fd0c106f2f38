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

void Repetitions::keep_those_of(const SessionRecord& replaced) {
  for (const std::uint64_t seed : replaced.repeated) {
    const std::uint64_t lineage = lineage_of(seed);
    if (seed % 2 != 0 || tokens_.is_repeated(lineage) || storing_ == kMostKept) continue;
    ++storing_;
    tokens_.add_repeated(lineage);
    table_.after(0, [this, lineage] {  // The log is on the stack.
      table_.log->write({key_of_lineage(lineage), {}, ""}, [this, lineage] {
        --storing_;
        tokens_.drop_repeated(lineage);
      });
    });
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
