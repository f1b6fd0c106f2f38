#include "broker/cluster/newer_nodes.h"

#include <algorithm>

#include "persistence/fields.h"

namespace coney {

std::string encode_node_list(const NodeList& list) {
  std::string bytes;
  FieldWriter fields(bytes);
  fields(list.entry);
  for (const NodeRecord& node : list.nodes) {
    fields(node.name);
    fields(node.member);
  }
  return bytes;
}

std::optional<NodeList> decode_node_list(std::string_view bytes) {
  NodeList list;
  FieldReader fields(bytes);
  fields(list.entry);
  while (fields.ok() && fields.left() != 0) {
    NodeRecord& node = list.nodes.emplace_back();
    fields(node.name);
    fields(node.member);
    node.number = node_of(node.member);
  }
  return fields.ok() ? std::optional(std::move(list)) : std::nullopt;
}

void NewerNodes::told(NodeList list, Time now) {
  const bool has_self = std::ranges::count(list.nodes, self_, &NodeRecord::member) != 0;
  if (!has_self || list.entry <= newest_.entry) return;
  newest_ = std::move(list);
  needed_at_ = now;
}

void NewerNodes::forget_if_old(Time now) {
  constexpr std::chrono::seconds kLongestCatchUp{30};
  if (now < needed_at_ + kLongestCatchUp) return;
  newest_ = {};
  taken_ = 0;
}

std::optional<std::vector<NodeRecord>> NewerNodes::take_if_newer(RaftIndex applied, Time now) {
  needed_at_ = now;
  if (newest_.entry <= std::max(applied, taken_)) return std::nullopt;
  taken_ = newest_.entry;
  return newest_.nodes;
}

}  // namespace coney
