#pragma once
// The open channels of one connection, by number. They count against their user's limit. Used on
// the connection's shard.

#include <cstdint>
#include <memory>
#include <optional>
#include <unordered_map>
#include <vector>

#include "broker/base/ids.h"
#include "broker/client/acknowledgement_deadline.h"
#include "broker/topology/protocol_error.h"

namespace coney {

class ClientChannel;
class ClientConnection;

class ChannelTable {
 public:
  explicit ChannelTable(ClientConnection& connection);
  ~ChannelTable();

  std::size_t size() const { return channels_.size(); }
  // Returns null if the channel is not open.
  ClientChannel* find(ChannelNumber number) {
    if (number == last_number_) [[likely]]
      return last_;
    return look_up(number);
  }
  // The channel that was found last, which most frames are for; may be null.
  ClientChannel* last() const { return last_; }
  // `each` must not open or remove a channel.
  template <typename Each>
  void visit(Each&& each) {
    for (auto& [number, channel] : channels_) each(*channel);
  }

  // Counts one more channel of the user, or returns the error that says that the limit is reached.
  std::optional<ProtocolError> count_one_more();
  // REQUIRES: its number is free, and count_one_more() has allowed a channel that may be removed.
  void add(std::unique_ptr<ClientChannel> channel);
  // The channel is destroyed in a later turn, because its own code may be on the stack.
  void remove(ChannelNumber number);
  // Destroys all channels, which return what they hold to the queues.
  void clear();
  // Channels that end with their connection do not count while its client takes time to leave.
  void uncount();
  // The highest of the removed channels; see Router::last_sequence().
  PublishSequence last_sequence() const { return last_sequence_; }

  // ClientChannel::send_confirms() is called in the next flush().
  void flush_later(ChannelNumber number) { to_flush_.push_back(number); }
  bool awaits_flush() const { return !to_flush_.empty(); }
  void flush();
  // The connection has room for deliveries again.
  void resume_consumers();
  // Enforces the timeouts of deliveries and transactions.
  void tick(TickCount now);

 private:
  ClientChannel* look_up(ChannelNumber number);
  void forget_last() {
    last_ = nullptr;
    last_number_ = 0;
  }

  ClientConnection& connection_;
  std::unordered_map<ChannelNumber, std::unique_ptr<ClientChannel>> channels_;
  ClientChannel* last_ = nullptr;
  ChannelNumber last_number_ = 0;  // No channel has the number 0.
  TickCount next_look_ = 0;        // At the timeouts.
  std::size_t next_resumed_ = 0;   // The index of the channel that resumes first the next time.
  std::int64_t counted_ = 0;
  PublishSequence last_sequence_ = 0;
  std::vector<ChannelNumber> to_flush_;
};

}  // namespace coney
