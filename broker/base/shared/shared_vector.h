// A vector whose copies share their unchanged blocks; see shared.h. An edit copies two blocks, and
// one pointer for each 4,096 elements.
#pragma once

#include <cassert>
#include <cstddef>
#include <vector>

#include "broker/base/shared/shared.h"

namespace coney {

template <typename Value>
class SharedVector {
 public:
  std::size_t size() const { return size_; }
  bool empty() const { return size_ == 0; }
  const Value& operator[](std::size_t at) const { return block_with(at)[at % kBlock]; }
  const Value& back() const { return (*this)[size_ - 1]; }
  void for_each(const auto& visit) const {
    for (std::size_t at = 0; at < size_; at += kBlock) {
      for (const Value& value : block_with(at)) visit(value);
    }
  }

  Value& edit(std::size_t at) {
    assert(at < size_);
    return slot_with(at).edit()[at % kBlock];
  }
  void push_back(Value value) { slot_with(size_++).edit().push_back(std::move(value)); }
  void pop_back() {
    assert(!empty());
    Shared<Block>& block = slot_with(--size_);
    block.edit().pop_back();
    if (block->empty()) block = {};
    if (size_ <= kBlock) rest_ = {};
  }

 private:
  static constexpr std::size_t kBlock = 64;
  using Block = std::vector<Value>;
  using Blocks = std::vector<Shared<Block>>;

  const Block& block_with(std::size_t at) const {
    assert(at < size_);
    return at < kBlock ? *first_ : *(*(*rest_)[at / kBlock / kBlock])[at / kBlock % kBlock];
  }
  static auto& grown_to(auto& level, std::size_t at) {
    if (at >= level.size()) level.resize(at + 1);
    return level[at];
  }
  Shared<Block>& slot_with(std::size_t at) {
    if (at < kBlock) return first_;
    return grown_to(grown_to(rest_.edit(), at / kBlock / kBlock).edit(), at / kBlock % kBlock);
  }

  Shared<Block> first_;
  Shared<std::vector<Shared<Blocks>>> rest_;
  std::size_t size_ = 0;
};

// Values under small numbers, which are used again.
template <typename Value>
class SharedSlots {
 public:
  // All numbers are below it.
  std::size_t end() const { return values_.size(); }
  const Value& operator[](std::uint32_t number) const { return values_[number]; }
  Value& edit(std::uint32_t number) { return values_.edit(number); }

  std::uint32_t add(Value value) {
    if (free_.empty()) {
      values_.push_back(std::move(value));
      return static_cast<std::uint32_t>(values_.size() - 1);
    }
    const std::uint32_t number = free_.back();
    free_.pop_back();
    values_.edit(number) = std::move(value);
    return number;
  }
  void remove(std::uint32_t number) {
    values_.edit(number) = {};
    free_.push_back(number);
  }

 private:
  SharedVector<Value> values_;
  SharedVector<std::uint32_t> free_;
};

}  // namespace coney
