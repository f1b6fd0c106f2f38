// A hash array mapped trie whose copies share their unchanged nodes; see shared.h. A change copies
// the path to its entry. SharedMap and SharedSet are built on it.
//
// An entry keeps its address until it is edited or erased, or until an entry with the same hash is.
// Inserting and erasing invalidate the iterators.
#pragma once

#include <algorithm>
#include <array>
#include <cassert>
#include <cstddef>
#include <cstdint>
#include <iterator>
#include <new>

#include "broker/base/shared/shared.h"

namespace coney {

template <typename Entry>
class HashTrie {
  static constexpr unsigned kBitsPerLevel = 4, kLevels = 7;
  static constexpr std::uint32_t kIsLeaf = 1U << 31;

  static unsigned count_bits(std::uint32_t bits) {  // Of 16, without a call into the library.
    bits -= (bits >> 1) & 0x5555;
    bits = (bits & 0x3333) + ((bits >> 2) & 0x3333);
    bits = (bits + (bits >> 4)) & 0x0F0F;
    return (bits + (bits >> 8)) & 0x1F;
  }

  // A branch is followed by the pointers to its children.
  struct alignas(void*) Node {
    UseCount uses;
    std::uint32_t bits = 0;  // A leaf has its path here, and a branch one bit for each child.

    bool is_leaf() const { return (bits & kIsLeaf) != 0; }
    Node** begin() { return reinterpret_cast<Node**>(this + 1); }
    Node** end() { return begin() + count_bits(bits); }
    Node*& child(std::uint32_t bit) { return begin()[count_bits(bits & (bit - 1))]; }
  };
  struct Leaf : Node {
    Node* next;  // Another leaf with the same path.
    Entry entry;
  };

 public:
  class Iterator {
   public:
    // NOLINTBEGIN(readability-identifier-naming): the standard library asks for these names.
    using value_type = Entry;
    using difference_type = std::ptrdiff_t;
    // NOLINTEND(readability-identifier-naming)

    Iterator() = default;
    explicit Iterator(Node* root) { descend(root); }
    const Entry& operator*() const { return leaf(at_).entry; }
    const Entry* operator->() const { return &**this; }
    bool operator==(const Iterator& other) const { return at_ == other.at_; }
    Iterator& operator++() {
      at_ = leaf(at_).next;
      while (!at_ && depth_ != 0) {
        auto& [next, end] = open_[depth_ - 1];
        next == end ? void(--depth_) : descend(*next++);
      }
      return *this;
    }
    Iterator operator++(int) {
      Iterator before = *this;
      ++*this;
      return before;
    }

   private:
    void descend(Node* node) {
      for (at_ = node; at_ && !at_->is_leaf(); at_ = *at_->begin())
        open_[depth_++] = {at_->begin() + 1, at_->end()};
    }

    Node* at_ = nullptr;
    unsigned depth_ = 0;
    std::array<std::pair<Node**, Node**>, kLevels> open_{};
  };

  HashTrie() = default;
  HashTrie(const HashTrie& other) : root_(use(other.root_)), size_(other.size_) {}
  HashTrie(HashTrie&& other) noexcept
      : root_(std::exchange(other.root_, nullptr)), size_(std::exchange(other.size_, 0)) {}
  HashTrie& operator=(HashTrie other) noexcept {
    std::swap(root_, other.root_);
    std::swap(size_, other.size_);
    return *this;
  }
  ~HashTrie() { release(root_); }

  std::size_t size() const { return size_; }
  bool empty() const { return size_ == 0; }
  Iterator begin() const { return Iterator(root_); }
  Iterator end() const { return {}; }

 protected:
  const Entry* find_entry(std::size_t hash, const auto& is_it) const {
    const std::uint32_t path = path_of(hash);
    Node* node = root_;
    for (unsigned level = 0; node && !node->is_leaf(); ++level) {
      const std::uint32_t bit = bit_of(path, level);
      node = (node->bits & bit) != 0 ? node->child(bit) : nullptr;
    }
    for (; node && node->bits == path; node = leaf(node).next) {
      if (is_it(leaf(node).entry)) return &leaf(node).entry;
    }
    return nullptr;
  }

  // Inserts make() if there is no such entry.
  Entry& edit_entry(std::size_t hash, const auto& is_it, const auto& make) {
    const std::uint32_t path = path_of(hash);
    Node** slot = &root_;
    for (unsigned level = 0; *slot && (*slot)->bits != path; ++level) {
      if ((*slot)->is_leaf()) {
        Node* const other = std::exchange(*slot, make_branch(bit_of((*slot)->bits, level)));
        *(*slot)->begin() = other;
      }
      const std::uint32_t bit = bit_of(path, level);
      slot = &own_branch(*slot, (*slot)->bits | bit).child(bit);
    }
    while (*slot && !is_it(own_leaf(*slot).entry)) slot = &leaf(*slot).next;
    if (!*slot) {
      *slot = new Leaf{{{}, path}, nullptr, make()};
      ++size_;
    }
    return leaf(*slot).entry;
  }

  bool erase_entry(std::size_t hash, const auto& is_it) {
    const Entry* const entry = find_entry(hash, is_it);
    if (!entry) return false;
    erase_below(root_, path_of(hash), 0, entry);
    --size_;
    return true;
  }

 private:
  // The hashes of numbers and pointers are not mixed.
  static std::uint32_t path_of(std::uint64_t hash) {
    return kIsLeaf |
           static_cast<std::uint32_t>(hash * 0x9E3779B97F4A7C15 >> (64 - kLevels * kBitsPerLevel));
  }
  static std::uint32_t bit_of(std::uint32_t path, unsigned level) {
    assert(level < kLevels);
    return 1U << ((path >> (level * kBitsPerLevel)) & 15);
  }
  static Leaf& leaf(Node* node) { return *static_cast<Leaf*>(node); }

  static Node* use(Node* node) {
    if (node) node->uses.add();
    return node;
  }
  static void release(Node* node) {
    while (node && node->uses.drop()) {
      if (!node->is_leaf()) {
        for (Node* child : *node) release(child);
        return ::operator delete(node);
      }
      delete &leaf(std::exchange(node, leaf(node).next));
    }
  }

  static Node* make_branch(std::uint32_t bits) {
    return new (::operator new(sizeof(Node) + count_bits(bits) * sizeof(void*))) Node{{}, bits};
  }
  // Afterwards no other trie has the branch, and it has these children. A new child is null.
  // REQUIRES: a child that goes is null.
  static Node& own_branch(Node*& slot, std::uint32_t bits) {
    Node* const old = slot;
    const bool is_own = old->uses.is_only_one();
    if (is_own && old->bits == bits) return *old;
    slot = make_branch(bits);
    Node** to = slot->begin();
    for (std::uint32_t left = bits; left != 0; left &= left - 1) {
      const std::uint32_t bit = left & -left;
      Node* const child = (old->bits & bit) != 0 ? old->child(bit) : nullptr;
      *to++ = is_own ? child : use(child);
    }
    is_own ? ::operator delete(old) : release(old);
    return *slot;
  }
  static Leaf& own_leaf(Node*& slot) {
    if (!slot->uses.is_only_one()) {
      Node* const copy = new Leaf{{{}, slot->bits}, use(leaf(slot).next), leaf(slot).entry};
      release(std::exchange(slot, copy));
    }
    return leaf(slot);
  }

  static void erase_below(Node*& slot, std::uint32_t path, unsigned level, const Entry* entry) {
    if (slot->is_leaf()) {
      Node** at = &slot;
      while (&leaf(*at).entry != entry) at = &own_leaf(*at).next;
      return release(std::exchange(*at, use(leaf(*at).next)));
    }
    const std::uint32_t bit = bit_of(path, level);
    Node*& child = own_branch(slot, slot->bits).child(bit);
    erase_below(child, path, level + 1, entry);
    if (!child) own_branch(slot, slot->bits & ~bit);
    assert(slot->bits != 0);  // No branch has a leaf as its only child.
    if (count_bits(slot->bits) == 1 && (*slot->begin())->is_leaf())
      release(std::exchange(slot, use(*slot->begin())));
  }

  Node* root_ = nullptr;
  std::size_t size_ = 0;
};

}  // namespace coney
