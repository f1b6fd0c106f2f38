#include "broker/cluster/tunnels.h"

#include <cassert>

#include "broker/base/log/log.h"
#include "broker/cluster/link_messages.h"
#include "persistence/encoding.h"

namespace coney {
namespace {

constexpr char kMark = static_cast<char>(LinkMessage::kTunnel);
// The mark, the kind, both nodes and the session.
constexpr std::size_t kHeadBytes = 4 + sizeof(std::uint64_t);
// A direct link gets this long to come back, and a tunnel this long to open.
constexpr std::chrono::milliseconds kOpenAfter{750};

}  // namespace

bool Tunnels::is_ours(const Payload& message) {
  return !message->empty() && message->front() == kMark;
}

void Tunnels::set_node(NodeNumber node, const NodeRecord& record) {
  if (nodes_.contains(node)) close(node);
  nodes_.erase(node);
  if (!record.name.empty() && node != self()) nodes_[node].record = record;
}

void Tunnels::linked(NodeNumber node, const LinkGreeting& greeting) {
  close(node);
  Node& other = nodes_.at(node);
  other.is_linked = true;
  other.relays = greeting.version >= link_version::kTunnels;
  announce_neighbours();
}

void Tunnels::unlinked(NodeNumber node) {
  Node& other = nodes_.at(node);
  other.is_linked = other.relays = false;
  other.opens_at = {};
  take_neighbours(node, {});
  announce_neighbours();
}

void Tunnels::tick(Time now) {
  for (auto& [number, node] : nodes_) {
    if (number < self() || node.is_linked || node.tunnel.is_open || now < node.opens_at) continue;
    if (std::exchange(node.opens_at, now + kOpenAfter) != Time{}) try_to_open(number);
  }
}

void Tunnels::try_to_open(NodeNumber to) {
  assert(to > self() && !nodes_.at(to).is_linked);
  close(to);
  std::vector<NodeNumber> ways;
  for (const auto& [number, node] : nodes_) {
    if (node.relays && node.neighbours.contains(to)) ways.push_back(number);
  }
  if (ways.empty()) return;
  const std::uint64_t session = ++self_.session;
  nodes_.at(to).tunnel = {.via = ways[session % ways.size()], .session = session};
  write_greeting(Kind::kOpen, to);
}

void Tunnels::opened(NodeNumber node, const LinkGreeting& greeting) {
  assert(!nodes_.at(node).is_linked && !nodes_.at(node).tunnel.is_open);
  Node& other = nodes_.at(node);
  other.tunnel.is_open = true;
  log::warning(log::Category::kDefault, "node {} is reached through node {}", other.record.name,
               nodes_.at(other.tunnel.via).record.name);
  events_.connected(node, greeting);
  for (auto& [lane, message] : std::exchange(other.tunnel.early, {})) {
    events_.received(node, lane, std::move(message));
  }
}

void Tunnels::close(NodeNumber node) {
  const Tunnel tunnel = std::exchange(nodes_.at(node).tunnel, {});
  write(tunnel.via, Lane::kAgreement, {Kind::kClose, self(), node, tunnel.session});
  if (!tunnel.is_open) return;
  ++losses_[static_cast<std::size_t>(node)];
  events_.disconnected(node);
}

// ---- sending ----

void Tunnels::write(NodeNumber neighbour, Lane lane, const Head& head, Parcel body) {
  const auto way = nodes_.find(neighbour);
  if (way == nodes_.end() || !way->second.relays) return;
  std::string bytes{kMark, static_cast<char>(head.kind), static_cast<char>(head.from),
                    static_cast<char>(head.to)};
  bytes.resize(kHeadBytes);
  encoding::store(bytes.data() + kHeadBytes - sizeof head.session, head.session);
  body.insert(body.begin(), Payload::of(std::move(bytes)));
  send_(neighbour, lane, std::move(body));
}

void Tunnels::write_greeting(Kind kind, NodeNumber to) {
  const Tunnel& tunnel = nodes_.at(to).tunnel;
  write(tunnel.via, Lane::kAgreement, {kind, self(), to, tunnel.session},
        {Payload::of(encode_greeting(self_))});
}

void Tunnels::send(NodeNumber to, Lane lane, Parcel message) {
  const auto node = nodes_.find(to);
  if (node == nodes_.end() || !node->second.tunnel.is_open) return;
  const Tunnel& tunnel = node->second.tunnel;
  write(tunnel.via, lane, {Kind::kData, self(), to, tunnel.session}, std::move(message));
}

void Tunnels::announce_neighbours() {
  std::string numbers;
  for (const auto& [number, node] : nodes_) {
    if (node.relays) numbers.push_back(static_cast<char>(number));
  }
  const Payload body = Payload::of(std::move(numbers));
  for (const auto& [number, node] : nodes_) {
    write(number, Lane::kAgreement, {Kind::kNeighbours, self(), number, 0}, {body});
  }
}

// ---- receiving ----

void Tunnels::receive(NodeNumber neighbour, Lane lane, const Payload& message) {
  if (message->size() < kHeadBytes || !nodes_.contains(neighbour)) return;
  const auto byte = [&message](std::size_t at) {
    return static_cast<std::uint8_t>((*message)[at]);
  };
  const Head head{Kind{byte(1)}, NodeNumber{byte(2)}, NodeNumber{byte(3)},
                  encoding::load<std::uint64_t>(message->data() + 4)};
  const Payload body(message.owner(), message->substr(kHeadBytes));
  if (head.to != self()) {
    if (head.from == neighbour) write(head.to, lane, head, {body});
  } else if (head.kind == Kind::kNeighbours) {
    take_neighbours(neighbour, *body);
  } else if (nodes_.contains(head.from)) {
    take(neighbour, lane, head, body);
  }
}

void Tunnels::take_neighbours(NodeNumber neighbour, std::string_view numbers) {
  std::set<NodeNumber>& reached = nodes_.at(neighbour).neighbours;
  reached.clear();
  for (const char number : numbers) reached.insert(NodeNumber{static_cast<std::uint8_t>(number)});
  for (const auto& [number, node] : nodes_) {
    if (node.tunnel.via == neighbour && !reached.contains(number)) close(number);
  }
}

void Tunnels::take(NodeNumber neighbour, Lane lane, const Head& head, const Payload& body) {
  assert(head.to == self() && head.from != self());
  Node& other = nodes_.at(head.from);
  const bool greets = head.kind == Kind::kOpen || head.kind == Kind::kAccept;
  const auto greeting = greets ? decode_greeting(*body) : std::nullopt;
  if (greets && (!greeting || greeting->member != other.record.member)) return;
  if (head.kind == Kind::kOpen) {
    if (other.is_linked) return;
    close(head.from);
    other.tunnel = {.via = neighbour, .session = head.session};
    write_greeting(Kind::kAccept, head.from);
    return opened(head.from, *greeting);
  }
  if (other.tunnel.via != neighbour || other.tunnel.session != head.session) {
    if (head.kind == Kind::kClose) return;
    return write(neighbour, Lane::kAgreement, {Kind::kClose, self(), head.from, head.session});
  }
  if (head.kind == Kind::kClose) return close(head.from);
  if (head.kind == Kind::kAccept && !other.tunnel.is_open) return opened(head.from, *greeting);
  if (head.kind != Kind::kData || body->empty()) return;
  if (other.tunnel.is_open) return events_.received(head.from, lane, body);
  other.tunnel.early.emplace_back(lane, body);
}

}  // namespace coney
