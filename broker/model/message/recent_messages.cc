#include "broker/model/message/recent_messages.h"

#include "broker/model/message/stored_message.h"

namespace coney {

void RecentMessages::share_large(MessageRef& message) {
  constexpr std::size_t kMostMessages = 8, kMostBytes = std::size_t{4} << 20;
  idle_ticks_ = 0;
  for (const MessageRef& known : messages_) {
    if (&*known == &*message) return;
    if (known->persistent() != message->persistent() ||
        StoredMessage(*known).prefix() != StoredMessage(*message).prefix() ||
        known->bytes() != message->bytes())
      continue;
    message = known;
    return;
  }
  for (; messages_.size() >= kMostMessages || bytes_ >= kMostBytes;
       messages_.erase(messages_.begin()))
    bytes_ -= messages_.front()->size();
  bytes_ += message->size();
  messages_.push_back(message);
}

void RecentMessages::tick() {
  constexpr unsigned kTicksToKeep = 8;
  if (++idle_ticks_ == kTicksToKeep) *this = {};
}

}  // namespace coney
