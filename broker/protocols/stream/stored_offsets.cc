#include "broker/protocols/stream/stored_offsets.h"

#include <algorithm>

#include "broker/access/rules/super_streams.h"
#include "broker/client/client_connection.h"
#include "broker/protocols/stream/stream_lookup.h"
#include "broker/shard/shard_connections.h"

namespace coney::stream_protocol {

// As in RabbitMQ, a subscription to the stream stands for the permission to read it.
void StoredOffsets::store(const StoreOffset& request) {
  const StreamUse* use = uses_.find(request.stream);
  const bool reads = use && use->subscriptions != 0;
  if (!reads && !may_access_stream(client_, request.stream, Access::kRead)) return;
  const CatalogQueue* stream = find_stream(client_.vhost(), request.stream);
  if (!stream) return client_.fail_without_queue(request.stream.substr(0, UINT8_MAX));
  if (request.name.size() > kLongestReference)
    return client_.fail(channel_error(ReplyCode::kPreconditionFailed, "its name is too long"));
  const auto at =
      offsets_.try_emplace({std::string(request.stream), std::string(request.name)}).first;
  // The kernel dates only the last frame, so this one may be as old as the pause.
  constexpr std::chrono::milliseconds kMargin{50};
  const ShardConnections& all = client_.shard().connections();
  const Shard::Clock::time_point now = Shard::Clock::now();  // The turn may include a pause.
  const std::chrono::milliseconds delay = client_.connection().input_delay();
  Offset& state = at->second;
  state.stream = stream->stored_id;
  state.value = request.offset;
  state.is_unsent = true;
  state.came_at = std::min(client_.shard().now(), now - delay);
  state.follows_pause =
      all.recent_pause() > coney::StoreOffset::kDelayedAfter && delay + kMargin > all.since_pause();
  if (at->second.calls == 0) send(at);
}

StoredOffsets::ByNames::iterator StoredOffsets::send(ByNames::iterator offset) {
  const auto& [stream_name, name] = offset->first;
  Offset& state = offset->second;
  const Vhost* vhost = client_.catalog().find_vhost(client_.vhost_name());
  const CatalogQueue* stream = vhost ? vhost->find_queue(stream_name) : nullptr;
  if (!stream || stream->stored_id != state.stream) state.is_unsent = false;
  if (state.is_unsent && stream->id.valid()) {
    state.is_unsent = false;
    ++state.calls;
    coney::StoreOffset call{name, state.value, coney::StoreOffset::Urgency::kPrompt};
    // In this order, a pause between the two readings cannot make the request look younger.
    const std::uint64_t wall_time = client_.shard().wall_time();
    const auto waited = Shard::Clock::now() - state.came_at;
    if (state.follows_pause || waited > coney::StoreOffset::kDelayedAfter) call.note_delay();
    call.came_at = wall_time - static_cast<std::uint64_t>(waited / std::chrono::milliseconds(1));
    if (const auto known = known_.find(offset->first); known != known_.end())
      call.known = known->second;
    if (state.calls > 1) call.known = state.sent;
    state.sent = state.value;
    calls_.ask(stream->id, {std::move(call)},
               [this, offset, value = state.value](const QueueAnswer& answer) {
                 take_answer(offset, value, answer);
               });
  }
  return state.is_unsent || state.calls != 0 ? std::next(offset) : offsets_.erase(offset);
}

void StoredOffsets::note_known(const Names& names, std::uint64_t offset) {
  if (known_.size() == kMostNames && !known_.contains(names)) known_.erase(known_.begin());
  known_[names] = offset;
}

void StoredOffsets::take_answer(ByNames::iterator offset, std::uint64_t value,
                                const QueueAnswer& answer) {
  Offset& state = offset->second;
  std::vector<std::uint64_t>& doubtful = state.doubtful;
  const auto is_doubtful = [&](std::uint64_t each) {
    return std::ranges::count(doubtful, each) != 0;
  };
  if (answer.status != QueueStatus::kOk) {
    state.has_failed = true;
    if (doubtful.size() < kMostDoubtful && !is_doubtful(value)) doubtful.push_back(value);
  } else if (const auto found = answer.stream->value;
             found && *found != value && is_doubtful(*found)) {
    // The stream has stored a failed call after all, and may have taken it for a successor's.
    state.has_failed = true;
    note_known(offset->first, *found);
    std::erase(doubtful, *found);
  }
  if (!state.has_failed) note_known(offset->first, value);
  if (--state.calls != 0) return;  // A later value is on its way.
  if (std::exchange(state.has_failed, false)) {
    state.is_unsent = true;
  } else {
    send(offset);
  }
}

void StoredOffsets::send_all_of(std::string_view stream) {
  auto offset = offsets_.lower_bound({std::string(stream), {}});
  while (offset != offsets_.end() && offset->first.first == stream) offset = send(offset);
}

void StoredOffsets::send_all() {
  for (auto offset = offsets_.begin(); offset != offsets_.end();) offset = send(offset);
}

void StoredOffsets::tick() {
  for (auto offset = offsets_.begin(); offset != offsets_.end();)
    offset = offset->second.calls == 0 ? send(offset) : std::next(offset);
}

}  // namespace coney::stream_protocol
