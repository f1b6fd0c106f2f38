#pragma once
// Decides which entries of a named publisher's run a stream does not have yet. It knows the ids
// that were taken and are not committed; the committed ids are in the StreamTracking. Pure; used by
// the leader.

#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <string>

#include "broker/model/message/stream_run.h"
#include "persistence/groups/stream_tracking.h"

namespace coney {

class PublishingIds {
 public:
  struct Verdict {
    bool is_refused = false;  // See StreamRun::Publisher.
    MessageRef fresh{};       // What is to be stored. It is null for a duplicate or a refusal.
  };

  // `tracking` outlives it.
  explicit PublishingIds(const StreamTracking& tracking) : tracking_(tracking) {}

  void claim(std::string_view name, std::uint64_t claim) {
    claims_.apply({Tracked::kOffset, name, claim});
  }
  // `run` is of `message`. Its ids count as taken unless it is refused.
  Verdict judge(const MessageRef& message, const StreamRun& run);
  // The StreamTracking has applied the operation.
  void committed(const TrackOperation& track);
  // What was taken may never be committed, and another leader may grant other claims.
  void forget() {
    taken_.clear();
    claims_ = {};
  }

  // The operation that has to be committed together with the message, if there is one. Its name
  // lives as long as the message.
  static std::optional<TrackOperation> track_of(const Message& message);

 private:
  const StreamTracking& tracking_;
  std::map<std::string, std::uint64_t, std::less<>> taken_;
  StreamTracking claims_;  // They are kept like offsets, with the same limit.
};

}  // namespace coney
