#include "broker/shard/replication_lane.h"

#include <algorithm>
#include <cassert>

#include "broker/model/message/recent_messages.h"
#include "broker/replication/group_coding.h"

namespace coney {
namespace {

std::size_t carried_bytes(const GroupMessage& message) {
  if (const auto* asked = std::get_if<ProxyMessage>(&message)) {
    const auto* publish = std::get_if<PublishRequest>(&asked->what);
    return publish ? publish->message->size() : 0;
  }
  if (const auto* said = std::get_if<LeaderMessage>(&message)) {
    if (const auto* answer = std::get_if<CallAnswer>(&said->what)) return answer->answer->size();
    const auto* delivery = std::get_if<DeliveryNotice>(&said->what);
    return delivery ? delivery->message->size() : 0;
  }
  if (const auto* part = std::get_if<CopyPart>(&message)) return part->messages->size();
  if (const auto* part = std::get_if<RepairPart>(&message)) return part->messages->size();
  const auto* raft = std::get_if<RaftMessage>(&message);
  if (!raft) return 0;
  std::size_t bytes = raft->state->size();
  for (const RaftEntry& entry : raft->list) bytes += entry.payload->size();
  return bytes;
}

}  // namespace

ReplicationLane::Flow ReplicationLane::flow_of(StoredQueueId queue, const GroupMessage& message) {
  if (std::holds_alternative<ProxyMessage>(message) ||
      std::holds_alternative<LeaderMessage>(message))
    return {queue, Flow::Kind::kClients};
  if (const auto* part = std::get_if<RepairPart>(&message))
    return {queue, Flow::Kind::kRepair, part->request.first};
  return {queue, std::holds_alternative<CopyPart>(message) ? Flow::Kind::kCopy : Flow::Kind::kRaft};
}

bool ReplicationLane::offer(StoredQueueId queue, const GroupMessage& message, std::size_t limit) {
  const std::size_t bytes = carried_bytes(message);
  if (waiting_.empty() && window_.is_open() && bytes <= window_.size()) {
    window_.add(bytes);
    return true;
  }
  const Flow flow = flow_of(queue, message);
  const auto found = waiting_.find(flow);
  const std::size_t ahead = found == waiting_.end() ? 0 : found->second.size();
  if (ahead == 0 && bytes == 0) return true;
  most_under_way_ = limit / 16;
  if (!drops(message, ahead, limit)) hold(flow, message);
  return false;
}

// A queue with little traffic is not made to pay for the others.
bool ReplicationLane::drops(const GroupMessage& message, std::size_t ahead,
                            std::size_t limit) const {
  constexpr std::size_t kMostAhead = 256, kFew = 4;
  if (std::holds_alternative<RepairPart>(message)) return ahead != 0;
  const auto* raft = std::get_if<RaftMessage>(&message);
  if (!raft) return false;
  if (raft->kind == kEngineInstall && ahead != 0) return true;
  if (raft_bytes_ < limit) return ahead >= kMostAhead;
  return ahead >= kFew || carried_bytes(message) >= kLargeMessage;
}

void ReplicationLane::hold(const Flow& flow, const GroupMessage& message) {
  ParcelWriter bytes;
  write_group_message(bytes, message);
  if (flow.kind == Flow::Kind::kRaft) raft_bytes_ += bytes.size();
  std::list<Waiting>& messages = waiting_[flow];
  // A small message would keep a much larger buffer alive.
  constexpr std::size_t kSmall = 512;
  const std::size_t size = bytes.size();
  messages.push_back({++last_number_, size, size,
                      size < kSmall ? Parcel{Payload::of(bytes.take_joined())} : bytes.take()});
  std::ranges::reverse(messages.back().reversed);
  if (messages.size() == 1) line_up(flow, messages.front());
}

ReplicationLane::SizeClass* ReplicationLane::class_of(const Waiting& message) {
  constexpr std::size_t kHuge = std::size_t{2} << 20;
  return message.size < kLargeMessage ? nullptr : &classes_[message.size < kHuge ? 0 : 1];
}

// The message has become the first of its flow.
void ReplicationLane::line_up(const Flow& flow, const Waiting& message) {
  SizeClass* const sizes = class_of(message);
  if (!sizes) return turns_.push_back(flow);
  sizes->line.push_back(flow);
  admit(*sizes);
}

void ReplicationLane::admit(SizeClass& sizes) {
  for (; !sizes.line.empty() && sizes.under_way <= most_under_way_; sizes.line.pop_front()) {
    sizes.under_way += waiting_.at(sizes.line.front()).front().size;
    turns_.push_back(sizes.line.front());
  }
}

std::optional<GroupPiece<Parcel>> ReplicationLane::next_piece() {
  assert(turns_.size() + classes_[0].line.size() + classes_[1].line.size() == waiting_.size());
  if (turns_.empty() || !window_.is_open()) return std::nullopt;
  const Flow flow = turns_.front();
  if (turn_left_ == 0) turn_left_ = window_.size() / 4;
  std::list<Waiting>& messages = waiting_.at(flow);
  Waiting& message = messages.front();
  const std::size_t size = std::min({message.rest, turn_left_, window_.size() / 4});
  turn_left_ -= size;
  message.rest -= size;
  GroupPiece<Parcel> piece{flow.queue, message.number, message.rest};
  for (std::size_t missing = size; missing != 0;) {
    Payload& next = message.reversed.back();
    const std::size_t taken =
        piece.bytes.emplace_back(next.owner(), next->substr(0, missing))->size();
    missing -= taken;
    next = {next.owner(), next->substr(taken)};
    if (next->empty()) message.reversed.pop_back();
  }
  window_.add(size);
  if (flow.kind == Flow::Kind::kRaft) raft_bytes_ -= size;
  pass_turn(flow, messages);
  return piece;
}

// A flow keeps its turn until that is used up, or until its next message is large.
void ReplicationLane::pass_turn(const Flow& flow, std::list<Waiting>& messages) {
  const bool is_sent = messages.front().rest == 0;
  if (is_sent) {
    if (SizeClass* const sizes = class_of(messages.front())) {
      sizes->under_way -= messages.front().size;
      admit(*sizes);
    }
    messages.pop_front();
  }
  if (!messages.empty() && turn_left_ != 0 && !(is_sent && class_of(messages.front()))) return;
  turn_left_ = 0;
  turns_.pop_front();
  if (messages.empty()) return void(waiting_.erase(flow));
  is_sent ? line_up(flow, messages.front()) : turns_.push_back(flow);
}

Payload GroupPieces::add(ShardId from, const GroupPiece<std::string_view>& piece) {
  constexpr std::uint64_t kMostReserved = std::uint64_t{1} << 30;
  const auto [message, is_new] = begun_.try_emplace({from, piece.number});
  if (is_new) message->second.reserve(std::min(piece.bytes.size() + piece.rest, kMostReserved));
  message->second += piece.bytes;
  return piece.rest == 0 ? Payload::of(std::move(begun_.extract(message).mapped())) : nullptr;
}

}  // namespace coney
