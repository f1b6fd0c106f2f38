#include "broker/model/exchange/topic_exchange.h"

#include <algorithm>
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

TopicExchange::TopicExchange() : nodes_(1) {}

void TopicExchange::add(std::string_view routing_key, const amqp::Table&,
                        DestinationIndex destination) {
  NodeId node = kRoot;
  WordReader words(routing_key);
  while (auto word = words.next()) {
    NodeId child = find_child(node, *word);
    node = child != kNone ? child : make_child(node, *word);
  }
  nodes_[node].destinations.add(destination);
}

void TopicExchange::remove(std::string_view routing_key, const amqp::Table&,
                           DestinationIndex destination) {
  std::vector<std::pair<NodeId, std::string_view>> path;  // parent and the word below it
  NodeId node = kRoot;
  WordReader words(routing_key);
  while (auto word = words.next()) {
    path.emplace_back(node, *word);
    node = find_child(node, *word);
    if (node == kNone) return;
  }
  nodes_[node].destinations.remove(destination);
  while (!path.empty() && nodes_[node].is_leaf() && nodes_[node].destinations.empty()) {
    auto [parent, word] = path.back();
    remove_child(parent, word);
    free_nodes_.push_back(node);
    node = parent;
    path.pop_back();
  }
}

template <typename Visit>
void TopicExchange::visit_matches(std::string_view routing_key, Visit visit) const {
  if (++match_number_ == 0) {  // wrapped around: no old mark may look like a new one
    for (const Node& node : nodes_) node.entered_in = 0;
    match_number_ = 1;
  }
  // No node is in a set twice, because each node has only one parent.
  const std::size_t most = nodes_.size();
  if (room_.size() < 3 * most) room_.resize(3 * most);
  NodeSet current{room_.data()};  // The words so far lead exactly to these nodes.
  NodeSet reached{room_.data() + most};
  NodeSet anywhere{room_.data() + 2 * most};  // These '#' nodes also swallow every further word.
  current.add(kRoot);
  enter_hash_children(kRoot, anywhere);
  const auto is_leaf = [this](NodeId node) { return nodes_[node].is_leaf(); };
  const auto has_literals = [this](NodeId node) { return nodes_[node].literal_children != 0; };
  WordReader words(routing_key);
  while (auto text = words.next()) {
    // Most words of a key meet only wildcards, and need no look-up.
    const bool matters =
        std::ranges::any_of(current, has_literals) || std::ranges::any_of(anywhere, has_literals);
    const auto known = matters ? words_.find(*text) : words_.end();
    const Word* word = known == words_.end() ? nullptr : &known->second;
    const NodeSet entered_before = anywhere;
    for (NodeId node : current) step(node, word, reached, anywhere);
    for (NodeId node : entered_before) step(node, word, reached, anywhere);
    current = std::exchange(reached, NodeSet{current.first});
    if (current.first == current.last && std::ranges::all_of(anywhere, is_leaf)) break;
  }
  for (NodeId node : current) visit(node);
  for (NodeId node : anywhere) visit(node);
}

[[gnu::flatten]] void TopicExchange::match(std::string_view routing_key, std::string_view,
                                           std::vector<DestinationIndex>& out) const {
  visit_matches(routing_key, [&](NodeId node) { nodes_[node].destinations.append_to(out); });
}

void TopicExchange::match_keys(const RoutedMessage& message,
                               std::vector<DestinationIndex>& out) const {
  boost::unordered_flat_set<NodeId> seen;
  for (const std::string_view key : message.keys) {
    visit_matches(key, [&](NodeId node) {
      if (seen.insert(node).second) nodes_[node].destinations.append_to(out);
    });
  }
}

// A filter has a '#' only at its end.
void TopicExchange::match_path(std::string_view path, std::vector<DestinationIndex>& out) const {
  const auto add_hash_child = [&](NodeId node) {
    if (nodes_[node].hash != kNone) nodes_[nodes_[node].hash].destinations.append_to(out);
  };
  std::vector<NodeId> current{kRoot}, reached;
  for (std::size_t begin = 0; begin <= path.size() && !current.empty();) {
    const std::string_view level = path.substr(begin, path.find('/', begin) - begin);
    begin += level.size() + 1;
    for (const NodeId node : current) {
      add_hash_child(node);
      WordReader words(level);
      NodeId literal = find_child(node, words.next().value_or(""));
      for (auto word = words.next(); word && literal != kNone; word = words.next())
        literal = find_child(literal, *word);
      if (literal != kNone) reached.push_back(literal);
      if (nodes_[node].star != kNone) reached.push_back(nodes_[node].star);
    }
    std::ranges::sort(reached);
    reached.erase(std::unique(reached.begin(), reached.end()), reached.end());
    current = std::exchange(reached, {});
  }
  for (const NodeId node : current) {
    nodes_[node].destinations.append_to(out);
    add_hash_child(node);
  }
}

void TopicExchange::step(NodeId from, const Word* word, NodeSet& reached, NodeSet& anywhere) const {
  const Node& node = nodes_[from];
  if (node.star != kNone) {
    reached.add(node.star);
    enter_hash_children(node.star, anywhere);
  }
  if (!word || node.literal_children == 0) return;
  if (auto child = edges_.find(edge(from, word->id)); child != edges_.end()) {
    reached.add(child->second);
    enter_hash_children(child->second, anywhere);
  }
}

void TopicExchange::enter_hash_children(NodeId node, NodeSet& anywhere) const {
  for (NodeId hash = nodes_[node].hash; hash != kNone; hash = nodes_[hash].hash) {
    if (nodes_[hash].entered_in == match_number_) return;
    nodes_[hash].entered_in = match_number_;
    anywhere.add(hash);
  }
}

TopicExchange::NodeId TopicExchange::find_child(NodeId parent, std::string_view word) const {
  if (word == kStar) return nodes_[parent].star;
  if (word == kHash) return nodes_[parent].hash;
  return find_literal(parent, word);
}

TopicExchange::NodeId TopicExchange::find_literal(NodeId parent, std::string_view word) const {
  auto known = words_.find(word);
  if (known == words_.end()) return kNone;
  auto child = edges_.find(edge(parent, known->second.id));
  return child == edges_.end() ? kNone : child->second;
}

TopicExchange::NodeId TopicExchange::make_child(NodeId parent, std::string_view word) {
  NodeId child = allocate_node();
  if (word == kStar) {
    nodes_[parent].star = child;
  } else if (word == kHash) {
    nodes_[parent].hash = child;
  } else {
    make_literal_edge(parent, word, child);
  }
  return child;
}

void TopicExchange::make_literal_edge(NodeId parent, std::string_view word, NodeId child) {
  auto known = words_.find(word);
  if (known == words_.end()) {
    WordId id = free_words_.empty() ? next_word_++ : free_words_.back();
    if (!free_words_.empty()) free_words_.pop_back();
    known = words_.emplace(word, Word{id, 0}).first;
  }
  ++known->second.edges;
  ++nodes_[parent].literal_children;
  edges_.emplace(edge(parent, known->second.id), child);
}

void TopicExchange::remove_child(NodeId parent, std::string_view word) {
  if (word == kStar) {
    nodes_[parent].star = kNone;
  } else if (word == kHash) {
    nodes_[parent].hash = kNone;
  } else {
    remove_literal_edge(parent, word);
  }
}

void TopicExchange::remove_literal_edge(NodeId parent, std::string_view word) {
  auto known = words_.find(word);
  if (known == words_.end()) return;
  edges_.erase(edge(parent, known->second.id));
  --nodes_[parent].literal_children;
  if (--known->second.edges > 0) return;
  free_words_.push_back(known->second.id);
  words_.erase(known);
}

TopicExchange::NodeId TopicExchange::allocate_node() {
  if (free_nodes_.empty()) {
    nodes_.emplace_back();
    return static_cast<NodeId>(nodes_.size() - 1);
  }
  NodeId node = free_nodes_.back();
  free_nodes_.pop_back();
  return node;
}

}  // namespace coney
