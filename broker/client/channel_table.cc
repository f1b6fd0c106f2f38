#include "broker/client/channel_table.h"

#include <algorithm>
#include <cassert>

#include "broker/client/client_channel.h"
#include "broker/client/client_events.h"
#include "broker/client/connection_limits.h"
#include "broker/shard/server_context.h"
#include "broker/shard/shard_stats.h"

namespace coney {

ChannelTable::ChannelTable(ClientConnection& connection) : connection_(connection) {}

ChannelTable::~ChannelTable() = default;

ClientChannel* ChannelTable::look_up(ChannelNumber number) {
  const auto found = channels_.find(number);
  if (found == channels_.end()) return nullptr;
  last_number_ = number;
  return last_ = found->second.get();
}

// ---- opening and closing ----

std::optional<ProtocolError> ChannelTable::count_one_more() {
  Shard& shard = connection_.shard();
  const std::string& name = connection_.identity().user;
  const User* user = shard.catalog().find_user(name);
  const auto limit = user ? user->record->max_channels : std::nullopt;
  const std::optional<std::uint64_t> most = shard.config().channel_max_per_node;
  if (!shard.server().limits->add_node_channel(most)) {
    return connection_error(ReplyCode::kNotAllowed,
                            "number of channels opened on node '" + shard.server().node_name +
                                "' has reached the maximum allowed limit of " +
                                std::to_string(*most));
  }
  if (shard.server().limits->add_user_channel(name, limit)) {
    ++counted_;
    return std::nullopt;
  }
  shard.server().limits->remove_node_channels(1);
  return connection_error(ReplyCode::kNotAllowed,
                          "number of channels opened for user '" + name +
                              "' has reached the maximum allowed user limit of " +
                              std::to_string(*limit));
}

void ChannelTable::add(std::unique_ptr<ClientChannel> channel) {
  const ChannelNumber number = channel->number();
  assert(number != 0 && !channels_.contains(number));
  channels_.emplace(number, std::move(channel));
  if (ShardStats* stats = connection_.shard().stats())
    stats->tell(ChannelOpened{{connection_.id(), number}});
  announce_channel("channel.created", connection_, number);
}

void ChannelTable::remove(ChannelNumber number) {
  forget_last();
  const auto found = channels_.find(number);
  if (found == channels_.end()) return;
  last_sequence_ = std::max(last_sequence_, found->second->router().last_sequence());
  Shard& shard = connection_.shard();
  shard.run_later([gone = std::shared_ptr<ClientChannel>(std::move(found->second))] {});
  channels_.erase(found);
  --counted_;
  shard.server().limits->remove_user_channels(connection_.identity().user, 1);
}

// What one channel gives back may be delivered to another at once, which must not be found then.
void ChannelTable::clear() {
  forget_last();
  std::exchange(channels_, {}).clear();
  uncount();
}

void ChannelTable::uncount() {
  if (const std::int64_t count = std::exchange(counted_, 0))
    connection_.shard().server().limits->remove_user_channels(connection_.identity().user, count);
}

// ---- all channels together ----

void ChannelTable::flush() {
  for (std::size_t i = 0; i < to_flush_.size(); ++i) {
    if (ClientChannel* channel = find(to_flush_[i])) channel->flush();
  }
  to_flush_.clear();
}

// Another channel comes first each time, because there may be room for only one.
void ChannelTable::resume_consumers() {
  if (channels_.empty()) return;
  auto at =
      std::next(channels_.begin(), static_cast<std::ptrdiff_t>(next_resumed_++ % channels_.size()));
  for (std::size_t i = channels_.size(); i != 0; --i) {
    at->second->subscriptions().consumers().resume_all();
    if (++at == channels_.end()) at = channels_.begin();
  }
}

// A delivery that goes out after a look cannot be overdue before the next one. Only timeouts that
// are shorter than this interval are enforced a little late.
void ChannelTable::tick(TickCount now) {
  constexpr TickCount kInterval = 4;
  if (now < next_look_) return;
  next_look_ = now + kInterval;
  visit([&](ClientChannel& channel) {
    next_look_ = std::min(next_look_, channel.enforce_timeouts(now));
  });
}

}  // namespace coney
