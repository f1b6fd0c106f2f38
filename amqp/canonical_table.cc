#include "amqp/canonical_table.h"

#include <algorithm>
#include <cassert>
#include <numeric>

#include "amqp/table.h"

namespace amqp {

std::optional<DecodeError> CanonicalTable::read(std::string_view bytes) {
  entries_.clear();
  bool has_canonical_values = true;
  for (Decoder decoder(bytes); !decoder.at_end();) {
    Entry& entry = entries_.emplace_back();
    entry.begin = decoder.rest().data();
    decoder.short_string();
    if (decoder.peek() == 'S') [[likely]] {
      decoder.u8();
      decoder.long_string();
    } else {
      Decoder value(decoder.rest());  // A second decoder lets the first one stay in registers.
      if (const auto error = skip_value(value, entry.is_canonical)) return error;
      decoder.bytes(decoder.remaining() - value.remaining());
      has_canonical_values = has_canonical_values && entry.is_canonical;
    }
    if (!decoder.ok()) return DecodeError::kTruncated;
    entry.size = static_cast<std::uint32_t>(decoder.rest().data() - entry.begin);
  }
  size_ = bytes.size();
  if (!is_sorted_by_order()) sort();
  is_unchanged_ = has_canonical_values && size_ == bytes.size() && std::ranges::is_sorted(order_);
  return std::nullopt;
}

bool CanonicalTable::is_sorted_by_order() const {
  if (order_.size() != entries_.size()) return false;
  for (std::size_t at = 0; at != order_.size(); ++at) {
    if (order_[at] >= entries_.size()) return false;  // The previous table repeated a key.
    if (at != 0 && !precedes(entries_[order_[at - 1]].key(), entries_[order_[at]].key()))
      return false;
  }
  return true;
}

// Of several entries with the same key, the first one stays.
void CanonicalTable::sort() {
  const auto key_of = [this](std::uint32_t index) { return entries_[index].key(); };
  order_.resize(entries_.size());
  std::iota(order_.begin(), order_.end(), 0);
  std::ranges::sort(order_, [&](std::uint32_t one, std::uint32_t other) {
    return precedes(key_of(one), key_of(other)) || (one < other && key_of(one) == key_of(other));
  });
  const auto have_same_key = [&](auto one, auto other) { return key_of(one) == key_of(other); };
  order_.erase(std::unique(order_.begin(), order_.end(), have_same_key), order_.end());
  size_ = 0;
  for (const std::uint32_t index : order_) size_ += entries_[index].size;
}

void CanonicalTable::write(char* to) const {
  for (const std::uint32_t index : order_) {
    const Entry& entry = entries_[index];
    const std::string_view bytes(entry.begin, entry.size);
    if (entry.is_canonical) [[likely]] {
      to = wire::store_bytes(to, bytes);
      continue;
    }
    std::string rewritten;
    Encoder(rewritten).short_string(entry.key());
    encode_value(rewritten, decode_table(bytes)->begin()->second);
    assert(rewritten.size() == bytes.size());
    to = wire::store_bytes(to, rewritten);
  }
}

}  // namespace amqp
