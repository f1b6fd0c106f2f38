#include "tests/sim/simulated_queue.h"

#include <algorithm>

#include "persistence/encoding.h"

namespace coney::sim {
namespace {

constexpr int kPrefetch = 4;
constexpr std::size_t kMaxLength = 30;

}  // namespace

MessageRef encode_number(MessageNumber number) {
  std::string bytes(sizeof number, '\0');
  encoding::store(bytes.data(), number);
  return MessageBuilder(bytes, {0, 0, bytes.size()}, true).finish();
}

MessageNumber decode_number(std::string_view bytes) {
  return encoding::load<MessageNumber>(bytes.data());
}

bool SimulatedQueue::has(MessageNumber number) const {
  return std::ranges::any_of(messages_,
                             [&](const auto& one) { return one.second.number == number; });
}

// --- committed -----------------------------------------------------------------------------------

void SimulatedQueue::apply(const QueueOperation& operation) {
  std::visit([this](const auto& one) { apply(one); }, operation);
  dispatch();
}

void SimulatedQueue::apply(const PublishOperation& publish) {
  const MessageNumber number = decode_number(publish.data);
  check_order(publish, number);
  if (publish.position < end_) return;  // it was there, and may have left
  end_ = publish.position + 1;
  messages_.emplace(publish.position, Message{number});
}

void SimulatedQueue::check_order(const PublishOperation& publish, MessageNumber number) {
  const QueuePosition first = ledger_.stored.try_emplace(number, publish.position).first->second;
  if (first != publish.position)
    throw Violation(
        fmt::format("message {} is stored at {} and at {}", number, first, publish.position));
  auto& order = ledger_.order[publish.origin.front];
  const auto [at, fresh] = order.try_emplace(publish.origin.sequence, publish.position);
  if (!fresh) return;
  const bool after = at == order.begin() || std::prev(at)->second < publish.position;
  const bool before = std::next(at) == order.end() || std::next(at)->second > publish.position;
  if (!after || !before)
    throw Violation(fmt::format("message {} is out of its publisher's order", number));
}

void SimulatedQueue::apply(const SettleOperation& settle) {
  messages_.erase(messages_.lower_bound(settle.first),
                  messages_.lower_bound(settle.first + settle.count));
}

void SimulatedQueue::apply(const ReturnOperation& given_back) {
  const auto found = messages_.find(given_back.first);
  if (found == messages_.end()) return;
  Message& message = found->second;
  message.returned = std::max(message.returned, given_back.counts.returned);
  message.leaving = false;
}

std::string SimulatedQueue::image() const {
  std::string bytes(8 + messages_.size() * 20, '\0');
  char* to = encoding::store(bytes.data(), end_);
  for (const auto& [position, message] : messages_)
    to = encoding::store(encoding::store(encoding::store(to, position), message.number),
                         message.returned);
  return bytes;
}

void SimulatedQueue::restore(std::string_view image) {
  messages_.clear();
  end_ = image.empty() ? 0 : encoding::load<QueuePosition>(image.data());
  for (std::size_t at = 8; at < image.size(); at += 20) {
    const char* const from = image.data() + at;
    messages_.emplace(
        encoding::load<QueuePosition>(from),
        Message{encoding::load<MessageNumber>(from + 8), encoding::load<std::uint32_t>(from + 16)});
  }
}

// --- the leader ----------------------------------------------------------------------------------

FrontedQueue::Judgement SimulatedQueue::judge(const PublishRequest&) {
  return {messages_.size() >= kMaxLength, 0, {}};
}

void SimulatedQueue::connection_changed(NodeNumber node, bool connected) {
  if (connected) {
    links_.insert(node);
  } else {
    links_.erase(node);
    awaited_.erase(node);
  }
}

void SimulatedQueue::lead() {
  room_.clear();
  awaited_ = links_;
  for (auto& [position, message] : messages_) {
    message.seen = world_.options.rules.keeps(RaftRule::kFlag);
    message.given = message.leaving = false;
    message.holder.reset();
  }
}

void SimulatedQueue::serve(bool may) {
  serves_ = may;
  dispatch();
}

void SimulatedQueue::attach(const FrontId& front, const AttachRequest& request) {
  detach(front);
  room_[front] = kPrefetch;
  const bool awaited = awaited_.erase(front.node) != 0;
  for (const auto& [position, consumer] : request.held) {
    const auto found = messages_.find(position);
    if (awaited && found != messages_.end() && found->second.given)
      throw Violation(
          fmt::format("message {} is delivered while a consumer has it", found->second.number));
    if (found == messages_.end() || found->second.holder || found->second.leaving) {
      group_->send(front, LostNotice{position});
      continue;
    }
    found->second.holder = front;
    found->second.seen = true;
    --room_[front];
  }
  dispatch();
}

void SimulatedQueue::detach(const FrontId& front) {
  room_.erase(front);
  for (auto& [position, message] : messages_)
    if (message.holder == front) message.holder.reset();
  dispatch();
}

void SimulatedQueue::settle(const FrontId& front, const SettleRequest& request) {
  for (std::uint64_t n = 0; n != request.count; ++n) settle(front, request.first + n, request.how);
}

void SimulatedQueue::settle(const FrontId& front, QueuePosition position, Settlement how) {
  const auto found = messages_.find(position);
  if (found == messages_.end()) return;
  Message& message = found->second;
  if (message.leaving || message.holder != front) return;
  ++room_[front];
  message.holder.reset();
  message.leaving = true;
  if (how == Settlement::kAcknowledge)
    group_->log(SettleOperation{position, 1});
  else
    group_->log(ReturnOperation{position, 1, {message.returned + 1, 0}, 0});
  dispatch();
}

void SimulatedQueue::dispatch() {
  if (!serves_) return;
  for (auto& [position, message] : messages_) {
    if (message.holder || message.leaving) continue;
    const auto front =
        std::ranges::max_element(room_, {}, [](const auto& one) { return one.second; });
    if (front == room_.end() || front->second <= 0) return;
    --front->second;
    message.holder = front->first;
    group_->deliver(front->first.node,
                    DeliveryNotice{position, message.seen, encode_number(message.number)});
    message.seen = message.given = true;
  }
}

}  // namespace coney::sim
