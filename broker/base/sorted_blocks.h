#pragma once
// An ordered set of small values that takes little more memory than a vector. A change moves at
// most one block. Pure.

#include <algorithm>
#include <cassert>
#include <cstddef>
#include <functional>
#include <vector>

namespace coney {

template <typename Value, typename Less = std::less<Value>>
class SortedBlocks {
 public:
  // Returns null if all values are less. The pointer is valid until the next change.
  const Value* lower_bound(const Value& value) const {
    const auto block = block_for(blocks_, value);
    return block == blocks_.end() ? nullptr : &*place_in(*block, value);
  }

  void insert(const Value& value) {
    if (blocks_.empty()) return blocks_.push_back({value});
    const auto block = std::min(block_for(blocks_, value), blocks_.end() - 1);
    block->insert(place_in(*block, value), value);
    if (block->size() < 2 * kHalf) return;
    Block front(block->begin(), block->begin() + kHalf);
    block->erase(block->begin(), block->begin() + kHalf);
    blocks_.insert(block, std::move(front));
  }

  // REQUIRES: the set has the value.
  void erase(const Value& value) {
    const auto block = block_for(blocks_, value);
    assert(block != blocks_.end() && !Less()(value, *place_in(*block, value)));
    block->erase(place_in(*block, value));
    if (4 * block->size() < block->capacity()) block->shrink_to_fit();
    if (block->empty()) blocks_.erase(block);
  }

 private:
  using Block = std::vector<Value>;
  static constexpr std::size_t kHalf = 128;

  static auto block_for(auto& blocks, const Value& value) {
    return std::partition_point(blocks.begin(), blocks.end(),
                                [&value](const Block& each) { return Less()(each.back(), value); });
  }
  static auto place_in(auto& block, const Value& value) {
    return std::lower_bound(block.begin(), block.end(), value, Less());
  }

  std::vector<Block> blocks_;  // None is empty.
};

}  // namespace coney
