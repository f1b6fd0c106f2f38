#pragma once
// The consumer of direct replies that a channel may have, and its address: requests are published
// with it. It stays the same while the channel is open. Pure.

#include <string>

#include "broker/model/message/direct_reply.h"
#include "broker/model/stats/stats_event.h"

namespace coney {

class DirectReplyConsumer {
 public:
  // Empty: the channel never had one.
  const std::string& address() const { return token_; }
  ConsumerNumber number() const { return number_; }  // 0: the channel never had one
  bool is_addressed_by(std::uint64_t key) const { return key_ != 0 && key == key_; }

  void start(ChannelId channel, ConsumerNumber number, NodeNumber self) {
    number_ = number;
    if (key_ != 0) return;
    key_ = random_key();
    token_ = direct_reply_token({channel.connection, channel.number, key_}, self);
  }

 private:
  std::string token_;
  std::uint64_t key_ = 0;
  ConsumerNumber number_ = 0;
};

}  // namespace coney
