#pragma once
// Exchange type "topic": keys are words separated by dots, a binding's key is a pattern in which
// '*' stands for exactly one word and '#' for zero or more. The empty key has zero words, "." two
// empty ones; an empty word is matched by '*'. Everything else is literal and case sensitive.
//
// The patterns form a trie. Matching walks the key once and keeps the
// set of nodes that the words so far can lead to; each node is entered at most once per word, so no
// combination of patterns makes it exponential.

#include <cstdint>
#include <memory>
#include <vector>

#include "broker/base/shared/shared_map.h"
#include "broker/model/exchange/binding_index.h"
#include "broker/model/exchange/destination_set.h"

namespace coney {

class TopicExchange final : public BindingIndex {
 public:
  static std::unique_ptr<BindingIndex> make(const amqp::Table& exchange_arguments);

  std::unique_ptr<BindingIndex> copy() const override {
    return std::make_unique<TopicExchange>(*this);
  }
  void add(std::string_view routing_key, const amqp::Table& arguments,
           DestinationIndex destination) override;
  void remove(std::string_view routing_key, const amqp::Table& arguments,
              DestinationIndex destination) override;
  void match(std::string_view routing_key, std::string_view headers,
             std::vector<DestinationIndex>& out) const override;
  void match_path(std::string_view path, std::vector<DestinationIndex>& out) const override;
  bool empty() const override { return root_.is_unused(); }

  // Nodes in use, the root included: what removal gives back.
  std::size_t node_count() const { return root_.count(); }

 private:
  struct Node {
    DestinationSet destinations;
    Shared<Node> star, hash;
    TextMap<Node> literals;

    bool is_leaf() const { return !star && !hash && literals.empty(); }
    bool is_unused() const { return is_leaf() && destinations.empty(); }
    std::size_t count() const;
    const Node* find_child(std::string_view word) const;
    Node& edit_child(std::string_view word);
    void remove_child(std::string_view word);
  };
  class Walk;

  void match_keys(const RoutedMessage& message, std::vector<DestinationIndex>& out) const override;

  Node root_;
};

}  // namespace coney
