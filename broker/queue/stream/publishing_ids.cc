#include "broker/queue/stream/publishing_ids.h"

namespace coney {

PublishingIds::Verdict PublishingIds::judge(const MessageRef& message, const StreamRun& run) {
  if (!run.publisher) return {.fresh = message};
  const StreamRun::Publisher& publisher = *run.publisher;
  if (publisher.claim != 0) {
    if (claims_.find(Tracked::kOffset, publisher.name) != publisher.claim)
      return {.is_refused = true};
    claim(publisher.name, publisher.claim);  // Idle names are displaced first.
  }
  const auto taken = taken_.find(publisher.name);
  const std::optional<std::uint64_t> highest =
      taken != taken_.end() ? taken->second
                            : tracking_.find(Tracked::kPublishingId, publisher.name);
  if (highest < publisher.previous_id) return {.is_refused = true};
  if (highest >= run.last_id()) return {};
  taken_.insert_or_assign(taken, std::string(publisher.name), run.last_id());
  const bool overlaps = highest && *highest >= publisher.first_id;
  return {.fresh = overlaps ? StreamRun::behind(*message, *highest) : message};
}

void PublishingIds::committed(const TrackOperation& track) {
  if (track.kind != Tracked::kPublishingId) return;
  const auto taken = taken_.find(track.name);
  if (taken != taken_.end() && taken->second <= track.value) taken_.erase(taken);
}

std::optional<TrackOperation> PublishingIds::track_of(const Message& message) {
  const std::optional<StreamRun> run = StreamRun::of(message);
  if (!run || !run->publisher) return std::nullopt;
  return TrackOperation{Tracked::kPublishingId, run->publisher->name, run->last_id()};
}

}  // namespace coney
