#pragma once
// The calls to streams for which a connection does not stop parsing. Each has a channel number of
// its own, by which its answer is found. Used on the connection's shard.

#include <cstddef>
#include <functional>
#include <map>

#include "broker/client/client_connection.h"

namespace coney::stream_protocol {

class BackgroundCalls {
 public:
  using Number = ChannelNumber;  // 0 is none.
  using Then = std::function<void(const QueueAnswer&)>;
  // Lower numbers are those of the connection and its channel.
  static constexpr Number kFirstNumber = 2;

  explicit BackgroundCalls(ClientConnection& connection) : connection_(connection) {}

  // `then` runs once, and never before this returns. The call keeps `bytes` until it is answered.
  Number ask(QueueId stream, StreamCall call, Then then, std::size_t bytes = 0);
  // The call's function will not run. The call counts until it is answered all the same.
  void abandon(Number number);
  // The client's requests have to wait, because they might abandon ever more calls.
  bool is_full() const { return bytes_ >= kMostBytes; }

  void take(const QueueAnswerMail& mail);
  // Answers the calls that a stream has forgotten with kNoLeader.
  void tick();
  void clear();

 private:
  // A call counts with more than its size, so that far fewer calls than numbers can exist.
  static constexpr std::size_t kBytesOfCall = std::size_t{4} << 10;
  static constexpr std::size_t kMostBytes = std::size_t{32} << 20;

  struct Call {
    QueueId stream;
    Then then;
    std::size_t bytes = 0;
    Shard::Clock::time_point made_at;
  };

  void end(Number number, const QueueAnswer& answer);

  ClientConnection& connection_;
  std::map<Number, Call> calls_;
  Number last_ = 0;
  std::size_t bytes_ = 0;
};

}  // namespace coney::stream_protocol
