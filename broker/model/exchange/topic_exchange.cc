#include "broker/model/exchange/topic_exchange.h"

#include <algorithm>
#include <boost/container/small_vector.hpp>
#include <boost/unordered/unordered_flat_set.hpp>
#include <optional>
#include <utility>

namespace coney {
namespace {

constexpr std::string_view kStar = "*";
constexpr std::string_view kHash = "#";

// Yields the words of a key one after the other.
class WordReader {
 public:
  explicit WordReader(std::string_view key) : rest_(key), at_end_(key.empty()) {}

  std::optional<std::string_view> next() {
    if (at_end_) return std::nullopt;
    std::size_t dot = rest_.find('.');
    std::string_view word = rest_.substr(0, dot);
    if (dot == std::string_view::npos) {
      at_end_ = true;
    } else {
      rest_.remove_prefix(dot + 1);
    }
    return word;
  }

 private:
  std::string_view rest_;
  bool at_end_;
};

}  // namespace

std::unique_ptr<BindingIndex> TopicExchange::make(const amqp::Table&) {
  return std::make_unique<TopicExchange>();
}

std::size_t TopicExchange::Node::count() const {
  std::size_t nodes = 1 + (star ? star->count() : 0) + (hash ? hash->count() : 0);
  for (const auto& [word, child] : literals) nodes += child.count();
  return nodes;
}

const TopicExchange::Node* TopicExchange::Node::find_child(std::string_view word) const {
  return word == kStar ? star.get() : word == kHash ? hash.get() : literals.find(word);
}

TopicExchange::Node& TopicExchange::Node::edit_child(std::string_view word) {
  return word == kStar ? star.edit() : word == kHash ? hash.edit() : literals.edit(word);
}

void TopicExchange::Node::remove_child(std::string_view word) {
  if (!literals.erase(word)) (word == kStar ? star : hash) = {};
}

void TopicExchange::add(std::string_view routing_key, const amqp::Table&,
                        DestinationIndex destination) {
  Node* node = &root_;
  WordReader words(routing_key);
  while (auto word = words.next()) node = &node->edit_child(*word);
  node->destinations.add(destination);
}

void TopicExchange::remove(std::string_view routing_key, const amqp::Table&,
                           DestinationIndex destination) {
  std::vector<std::pair<Node*, std::string_view>> path;  // parent and the word below it
  Node* node = &root_;
  WordReader words(routing_key);
  while (auto word = words.next()) {
    path.emplace_back(node, *word);
    node = &node->edit_child(*word);
  }
  node->destinations.remove(destination);
  for (; !path.empty() && node->is_unused(); path.pop_back()) {
    node = path.back().first;
    node->remove_child(path.back().second);
  }
}

// Finds the nodes whose patterns match a key.
class TopicExchange::Walk {
 public:
  Walk(const Node& root, std::string_view key) {
    reach(root);
    WordReader words(key);
    while (auto word = words.next()) {
      take(*word);
      if (exact_[turn_].empty() && std::ranges::all_of(anywhere_, &Node::is_leaf)) break;
    }
  }

  void for_each(const auto& visit) const {
    for (const Node* node : exact_[turn_]) visit(*node);
    for (const Node* node : anywhere_) visit(*node);
  }

 private:
  static constexpr std::size_t kFew = 16;
  using Nodes = boost::container::small_vector<const Node*, kFew>;

  void take(std::string_view word) {
    const Nodes& before = exact_[turn_];
    turn_ ^= 1;
    exact_[turn_].clear();
    std::size_t hash = 0;  // Most words of a key meet only wildcards, and need none.
    const auto step = [&](const Node& from) {
      if (from.star) reach(*from.star);
      if (from.literals.empty()) return;
      if (hash == 0) hash = std::hash<std::string_view>()(word);
      if (const Node* child = from.literals.find(word, hash)) reach(*child);
    };
    const std::size_t entered = anywhere_.size();
    for (const Node* node : before) step(*node);
    for (std::size_t n = 0; n != entered; ++n) step(*anywhere_[n]);
  }

  // A '#' below the node may stand for nothing.
  void reach(const Node& node) {
    exact_[turn_].push_back(&node);
    for (const Node* hash = node.hash.get(); hash && is_new(hash); hash = hash->hash.get())
      anywhere_.push_back(hash);
  }

  bool is_new(const Node* hash) {
    if (anywhere_.size() >= kFew) return is_new_among_many(hash);
    return std::ranges::find(anywhere_, hash) == anywhere_.end();
  }
  [[gnu::noinline]] bool is_new_among_many(const Node* hash) {
    if (!many_)
      many_ = std::make_unique<boost::unordered_flat_set<const Node*>>(anywhere_.begin(),
                                                                       anywhere_.end());
    return many_->insert(hash).second;
  }

  // The words so far lead exactly to exact_[turn_]. No node is there twice, as it has one parent.
  Nodes exact_[2];
  unsigned turn_ = 0;
  Nodes anywhere_;  // These '#' nodes also swallow every further word.
  std::unique_ptr<boost::unordered_flat_set<const Node*>> many_;  // The same nodes.
};

[[gnu::flatten]] void TopicExchange::match(std::string_view routing_key, std::string_view,
                                           std::vector<DestinationIndex>& out) const {
  Walk(root_, routing_key).for_each([&](const Node& node) { node.destinations.append_to(out); });
}

void TopicExchange::match_keys(const RoutedMessage& message,
                               std::vector<DestinationIndex>& out) const {
  boost::unordered_flat_set<const Node*> seen;
  for (const std::string_view key : message.keys) {
    Walk(root_, key).for_each([&](const Node& node) {
      if (seen.insert(&node).second) node.destinations.append_to(out);
    });
  }
}

// A filter has a '#' only at its end.
void TopicExchange::match_path(std::string_view path, std::vector<DestinationIndex>& out) const {
  std::vector<const Node*> current{&root_}, reached;
  for (std::size_t begin = 0; begin <= path.size() && !current.empty();) {
    const std::string_view level = path.substr(begin, path.find('/', begin) - begin);
    begin += level.size() + 1;
    boost::unordered_flat_set<const Node*> seen;
    for (const Node* node : current) {
      if (node->hash) node->hash->destinations.append_to(out);
      WordReader words(level);
      const Node* literal = node->find_child(words.next().value_or(""));
      for (auto word = words.next(); word && literal; word = words.next())
        literal = literal->find_child(*word);
      for (const Node* child : {literal, node->star.get()}) {
        if (child && seen.insert(child).second) reached.push_back(child);
      }
    }
    current = std::exchange(reached, {});
  }
  for (const Node* node : current) {
    node->destinations.append_to(out);
    if (node->hash) node->hash->destinations.append_to(out);
  }
}

}  // namespace coney
