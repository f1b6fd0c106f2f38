#include "broker/protocols/stream/stream_watch.h"

#include "broker/protocols/stream/stream_lookup.h"

namespace coney::stream_protocol {

// A client that deletes a stream gets its answer first, because it may close the connection when
// it hears that the stream is gone.
void StreamWatch::review() {
  if (is_stopped_ || wire_.awaits_reply_to(Key::kDelete) ||
      wire_.awaits_reply_to(Key::kDeleteSuperStream))
    return;
  const std::uint64_t version = client_.catalog().version();
  const bool has_additions = uses_.take_additions();
  if (std::exchange(reviewed_version_, version) != version || has_additions) {
    rights_.check_at_once();
  } else if (!uses_.has_endings() && !awaits_confirms_) {
    return;
  }
  uses_.forget_endings();
  awaits_confirms_ = false;
  for (auto& [name, use] : uses_.all()) {
    if (use.is_idle()) continue;
    if (has_changed(use)) uses_.end_now(use);
    if (!use.ends_at) continue;
    const bool waits = client_.shard().now() < *use.ends_at && publishers_.awaits_confirms(use);
    awaits_confirms_ = awaits_confirms_ || waits;
    if (!waits) end(use);
  }
}

bool StreamWatch::has_changed(const StreamUse& use) const {
  const CatalogQueue* stream = client_.vhost().find_queue(use.name);
  if (!stream || stream->stored_id != use.stored_id || stream->id != use.queue) return true;
  return use.subscriptions != 0 && use.has_replica && !has_replica_here(*stream, client_.shard());
}

void StreamWatch::end(StreamUse& use) {
  publishers_.end_all_of(use);
  readers_.end_all_of(use);
  wire_.send(MetadataUpdate{.stream = use.name});
  client_.connection().release_input();
}

void StreamWatch::tick() {
  if (is_stopped_) return;
  std::erase_if(uses_.all(), [](const auto& each) { return each.second.is_idle(); });
  rights_.tick();
  if (!client_.shard().is_in_cluster()) return;
  for (auto& [name, use] : uses_.all()) {
    if (use.publishers != 0 && !use.is_being_located && !use.ends_at) locate(use);
  }
}

void StreamWatch::locate(StreamUse& use) {
  use.is_being_located = true;
  calls_.ask(
      use.queue, {LocateStream{}},
      [this, name = use.name, queue = use.queue](const QueueAnswer& answer) {
        StreamUse* const asked = uses_.find(name);
        if (!asked || asked->queue != queue) return;
        asked->is_being_located = false;
        const StreamPlace place = place_in(answer, queue, client_.shard());
        if (place.code == Code::kOk && place.leader != asked->leader && asked->publishers != 0)
          uses_.end_after_confirms(*asked, client_.shard().now());
      });
}

}  // namespace coney::stream_protocol
