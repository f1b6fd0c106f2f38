#pragma once
// The publishers and subscriptions of a connection of the stream protocol, as operators see them.
// Plain values. Counters are those since the publisher or the subscription began.

#include <cstdint>
#include <string>
#include <utility>
#include <vector>

namespace coney {

struct StreamPublisherState {
  std::uint8_t id = 0;
  std::string reference{};  // Is empty without deduplication.
  std::string stream{};
  std::uint64_t published = 0, confirmed = 0, errored = 0;  // Entries.
  bool operator==(const StreamPublisherState&) const = default;
};

// The values travel between nodes, so new ones come last.
enum class StreamActivity : std::uint8_t {
  kUp,  // The subscription is in no group.
  kSingleActive,
  kWaiting,
};

struct StreamSubscriptionState {
  std::uint8_t id = 0;
  std::string stream{};
  std::vector<std::pair<std::string, std::string>> properties{};
  std::uint32_t consumer = 0;  // Its ConsumerNumber, by which the stream's groups know it.
  std::uint32_t credits = 0;
  std::uint64_t consumed = 0;  // Messages.
  std::uint64_t offset = 0;    // The first offset of the last delivered chunk; 0 before the first.
  std::uint64_t next = 0;      // Where reading goes on.
  // The messages from `next` on that the connection knows of. The management also compares `next`
  // with the stream's end, so a subscription without credit need not keep this current.
  std::uint64_t lag = 0;
  StreamActivity activity = StreamActivity::kUp;

  bool is_active() const { return activity != StreamActivity::kWaiting; }
  bool operator==(const StreamSubscriptionState&) const = default;
};

struct StreamClientState {
  std::vector<StreamPublisherState> publishers{};
  std::vector<StreamSubscriptionState> subscriptions{};
  bool operator==(const StreamClientState&) const = default;
};

}  // namespace coney
