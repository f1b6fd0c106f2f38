#pragma once
// A name under which a stream keeps an offset or a publishing id, and all values that were sent for
// it. A value is outdated once a client has learnt that the stream has a later one, and no query
// that is asked after that may return it.

#include "tests/sim/cluster/streams/stream_client.h"

namespace coney::sim::cluster {

class TrackedName {
 public:
  enum class Kind : std::uint8_t { kOffset, kPublishingId };
  using Value = std::optional<std::uint64_t>;  // A publishing id is never 0.

  // The audit will query the name at every node.
  static TrackedName& add(World& world, Dice& dice, const Queue& stream, Kind kind);
  TrackedName(World& world, const Queue& stream, Kind kind, std::string name);

  const std::string& name() const { return name_; }
  const Queue& stream() const { return stream_; }
  bool was_sent(std::uint64_t value) const { return values_.contains(value); }

  // The values of one `lane` take effect in the order of these calls. Those of different lanes,
  // such as two connections, may overtake each other. REQUIRES: !was_sent(value)
  void note_sent(std::uint64_t value, std::size_t lane = 0);
  // The stream has had this value.
  void note_stored(Value value);

  // Asks the client's node, and checks the answer.
  Value query(StreamClient& client);
  // The same for a node that was restored from a backup, which began at this time.
  void check_backup(StreamClient& client, Time began) const;

 private:
  struct Sent {
    std::size_t lane = 0, order = 0;
    Time seen_at = os::kNever, outdated_at = os::kNever;
  };

  Value ask(StreamClient& client) const;
  void check(const Node& node, Value value, Time asked_at) const;
  void outdate(const std::function<bool(const Sent&)>& is_outdated);
  void check_at_every_node();

  World& world_;
  const Queue& stream_;
  const Kind kind_;
  const std::string name_;
  std::map<Value, Sent> values_;
  std::vector<Sent*> current_;  // Those that are not outdated.
};

}  // namespace coney::sim::cluster
