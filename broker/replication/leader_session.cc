#include "broker/replication/leader_session.h"

#include <cassert>

namespace coney {

Sequence LeaderSession::publish(MessageRef message, const MessageFacts& facts) {
  const Sequence sequence = next_++;
  bytes_ += message->size();
  publishes_.push_back({message, facts, false});
  send(PublishRequest{sequence, answered(), std::move(message), facts});
  return sequence;
}

Sequence LeaderSession::call(Payload call) {
  calls_.emplace(++last_call_, call);
  send(CallRequest{last_call_, std::move(call)});
  return last_call_;
}

std::optional<Sequence> LeaderSession::flush(std::span<const QueuePosition> positions) {
  for (const QueuePosition position : positions) {
    if (!held_.contains(position)) return std::nullopt;
  }
  flushes_.add(++last_call_, positions);
  return last_call_;
}

void LeaderSession::answer_flushes() {
  for (const auto& [call, is_whole] : flushes_.take_finished(committed_settlements_)) {
    clients_.flushed(call, is_whole);
  }
}

void LeaderSession::settle(QueuePosition first, std::uint64_t count, Settlement how, bool more,
                           bool may_wait) {
  const std::vector<PositionRange> runs = held_.remove(first, count);
  for (const PositionRange& run : runs) {
    settlements_.push_back({next_settlement_++, run.first, run.last - run.first + 1, how,
                            more || &run != &runs.back(), may_wait && flushes_.empty()});
    send(settlements_.back());
    flushes_.settled(run, how, committed_settlements_ + settlements_.size());
  }
}

void LeaderSession::settle_annotated(QueuePosition position, Settlement how, Payload annotations) {
  if (held_.remove(position, 1).empty()) return;
  settlements_.push_back({.sequence = next_settlement_++,
                          .first = position,
                          .how = how,
                          .annotations = std::move(annotations)});
  send(settlements_.back());
  flushes_.settled({position, position}, how, committed_settlements_ + settlements_.size());
}

void LeaderSession::settle_all(ProxyConsumer consumer, Settlement how) {
  std::vector<QueuePosition> positions;
  for (const auto& [position, holder] : held_.all()) {
    if (holder == consumer) positions.push_back(position);
  }
  for (std::size_t n = 0; n != positions.size(); ++n) {
    settle(positions[n], 1, how, n + 1 != positions.size());
  }
}

void LeaderSession::receive(NodeNumber from, const LeaderMessage& message) {
  if (message.term < term_) return;
  if (std::holds_alternative<LeadsNotice>(message.what)) {
    // A second attach would omit the deliveries that are in flight, and would repeat calls.
    if (message.term == term_ && from == leader_) return;
    term_ = message.term;
    leader_ = from;
    return attach();
  }
  if (message.term != term_ || from != leader_) return;
  std::visit([this](const auto& what) { receive(what); }, message.what);
}

void LeaderSession::disconnected(NodeNumber node) {
  if (node != leader_) return;
  leader_ = NodeNumber{};
  messages_.clear();
}

AttachRequest LeaderSession::attach_request() const {
  AttachRequest request{answered(), clients_.consumers(), held_.all(), latest_, true, true};
  for (const SettleRequest& settlement : settlements_) {
    for (std::uint64_t n = 0; n != settlement.count; ++n)
      request.held.push_back({settlement.first + n, 0});
  }
  return request;
}

// Attaches to the leader, and resends all unanswered requests in order.
void LeaderSession::attach() {
  messages_.clear();
  AttachRequest request = attach_request();
  if (request.is_large()) send(CreditRequest{});
  send(std::move(request));
  Sequence sequence = answered();
  for (const Publish& publish : publishes_)
    send(PublishRequest{++sequence, answered(), publish.message, publish.facts});
  next_settlement_ = 1;
  for (SettleRequest& settlement : settlements_) {
    settlement.sequence = next_settlement_++;
    send(settlement);
  }
  for (const auto& [number, call] : calls_) send(CallRequest{number, call, true});
}

void LeaderSession::receive(const PublishedNotice& answer) {
  const Sequence end = std::min(answer.sequence + answer.count, next_);
  for (Sequence sequence = answer.sequence; sequence < end; ++sequence)
    take_answer(sequence, answer);
}

void LeaderSession::take_answer(Sequence sequence, const PublishedNotice& answer) {
  assert(sequence < next_);
  if (sequence <= answered()) return;
  Publish& publish = publishes_[sequence - answered() - 1];
  if (publish.answered) return;
  publish.answered = true;
  assert(bytes_ >= publish.message->size());
  bytes_ -= publish.message->size();
  while (!publishes_.empty() && publishes_.front().answered) publishes_.pop_front();
  answer.lacks_disk ? clients_.lacked_disk(sequence) : clients_.answered(sequence, answer.stored);
}

void LeaderSession::receive(const SettleAnswer& answer) {
  while (!settlements_.empty() && settlements_.front().sequence <= answer.sequence) {
    settlements_.pop_front();
    ++committed_settlements_;
  }
  answer_flushes();
}

void LeaderSession::receive(const CallAnswer& answer) {
  calls_.erase(answer.number);
  clients_.call_answered(answer.number, answer.answer);
}

void LeaderSession::receive(const DeliveryNotice& delivery) {
  if (delivery.kept) held_.add(delivery.position, delivery.consumer);
  latest_ = {std::max(latest_.position, delivery.position), delivery.consumer};
  clients_.deliver(delivery);
}

void LeaderSession::receive(const OwnDeliveryNotice& own) {
  // Only a faulty leader sends this.
  if (own.publish <= answered() || own.publish >= next_) return;
  DeliveryNotice delivery = own.delivery;
  delivery.message = publishes_[own.publish - answered() - 1].message;
  receive(delivery);
}

void LeaderSession::receive(const LostNotice& notice) {
  if (!held_.remove(notice.position, 1).empty()) clients_.lost(notice.position);
  flushes_.lost(notice.position);
  answer_flushes();
}

}  // namespace coney
