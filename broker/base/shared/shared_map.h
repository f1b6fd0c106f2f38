// A hash map and a hash set whose copies share their unchanged parts; see hash_trie.h.
#pragma once

#include <algorithm>
#include <functional>
#include <string>
#include <string_view>
#include <utility>

#include "broker/base/shared/hash_trie.h"

namespace coney {

template <typename Key, typename Value, typename Hash = std::hash<Key>,
          typename Equal = std::equal_to<>>
class SharedMap : public HashTrie<std::pair<const Key, Value>> {
 public:
  // Returns null if the key is absent.
  const Value* find(const auto& key) const { return find(key, Hash()(key)); }
  const Value* find(const auto& key, std::size_t hash) const {
    const auto* entry = this->find_entry(hash, has(key));
    return entry ? &entry->second : nullptr;
  }
  bool contains(const auto& key) const { return find(key) != nullptr; }

  // Inserts a default value if the key is absent.
  Value& edit(const auto& key) {
    const auto make = [&key] { return std::pair<const Key, Value>(Key(key), Value()); };
    return this->edit_entry(Hash()(key), has(key), make).second;
  }
  // Returns null if the key is absent.
  Value* edit_known(const auto& key) { return contains(key) ? &edit(key) : nullptr; }
  bool erase(const auto& key) { return this->erase_entry(Hash()(key), has(key)); }

 private:
  static auto has(const auto& key) {
    return [&key](const auto& entry) { return Equal()(entry.first, key); };
  }
};

// It is searched by views, without building a string.
template <typename Value>
using TextMap = SharedMap<std::string, Value, std::hash<std::string_view>>;

template <typename Value>
class SharedSet : public HashTrie<Value> {
 public:
  bool contains(const Value& value) const { return this->find_entry(hash(value), is(value)); }
  void insert(const Value& value) {
    this->edit_entry(hash(value), is(value), [&value] { return value; });
  }
  bool erase(const Value& value) { return this->erase_entry(hash(value), is(value)); }

  bool operator==(const SharedSet& other) const {
    return this->size() == other.size() &&
           std::ranges::all_of(other, [this](const Value& value) { return contains(value); });
  }

 private:
  static std::size_t hash(const Value& value) { return std::hash<Value>()(value); }
  static auto is(const Value& value) {
    return [&value](const Value& other) { return other == value; };
  }
};

}  // namespace coney
