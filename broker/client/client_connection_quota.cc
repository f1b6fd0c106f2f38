// The limits of a connection's vhost on its stored bytes and on its rate of publishing.

#include "broker/client/client_channel.h"
#include "broker/client/client_connection.h"

namespace coney {

// The protocol is in the middle of a message, so a full vhost blocks it only in the next turn.
void ClientConnection::charge(std::uint64_t messages) {
  slowed_until_ =
      std::min(meter_->publish(messages, shard_->now()), shard_->now() + VhostMeter::kLongestTurn);
  const bool has_to_stop = slowed_until_ > shard_->now() || (meter_->is_full() && !is_over_quota());
  if (has_to_stop && !flow_.set_slowed(true)) heed_quota_after(slowed_until_ - shard_->now());
}

void ClientConnection::heed_quota_after(Shard::Clock::duration delay) {
  shard_->run_after(delay, [this, id = id_, &shard = *shard_] {
    if (shard.connections().find(id) == this && !removed_) heed_quota();
  });
}

void ClientConnection::heed_quota() {
  if (unmetered_ != 0) meter_->count(std::exchange(unmetered_, 0));
  const VhostQuota before = std::exchange(quota_, meter_->quota());
  if (before.publish_rate != quota_.publish_rate) {
    slowed_until_ = {};
    channels_.visit([](ClientChannel& channel) { channel.router().forget_route(); });
  }
  if (const std::string_view limit = meter_->exceeded_limit();
      std::exchange(exceeded_limit_, limit) != limit)
    on_alarm(shard_->alarm());
  if (!flow_.stops_parsing() || Shard::Clock::now() < slowed_until_ || !flow_.set_slowed(false))
    return;
  socket_.count_as_read(shard_->now());  // The client's heartbeats are yet to be read.
  go_on();
}

}  // namespace coney
