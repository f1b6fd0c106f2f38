#include "broker/protocols/stream/background_calls.h"

#include <cassert>
#include <vector>

namespace coney::stream_protocol {

BackgroundCalls::Number BackgroundCalls::ask(QueueId stream, StreamCall call, Then then,
                                             std::size_t bytes) {
  assert(calls_.size() < UINT16_MAX / 2);
  do {
    ++last_;
  } while (last_ < kFirstNumber || calls_.contains(last_));
  const Number number = last_;
  Shard& shard = connection_.shard();
  calls_.emplace(number, Call{stream, std::move(then), bytes + kBytesOfCall, shard.now()});
  bytes_ += bytes + kBytesOfCall;
  shard.routes().tell(stream, std::move(call), {.connection = connection_.id(), .channel = number});
  return number;
}

void BackgroundCalls::abandon(Number number) {
  if (const auto call = calls_.find(number); call != calls_.end()) call->second.then = nullptr;
}

void BackgroundCalls::end(Number number, const QueueAnswer& answer) {
  const auto call = calls_.extract(number);
  if (!call) return;
  bytes_ -= call.mapped().bytes;
  if (call.mapped().then) call.mapped().then(answer);
}

void BackgroundCalls::take(const QueueAnswerMail& mail) {
  const auto call = calls_.find(mail.channel);
  if (call != calls_.end() && call->second.stream == mail.queue) end(mail.channel, mail.answer);
}

void BackgroundCalls::tick() {
  constexpr std::chrono::seconds kBeyondAnyPatience{70};
  std::vector<Number> forgotten;
  for (const auto& [number, call] : calls_) {
    if (connection_.shard().now() - call.made_at > kBeyondAnyPatience) forgotten.push_back(number);
  }
  for (const Number number : forgotten) end(number, {.status = QueueStatus::kNoLeader});
}

void BackgroundCalls::clear() {
  calls_.clear();
  bytes_ = 0;
}

}  // namespace coney::stream_protocol
