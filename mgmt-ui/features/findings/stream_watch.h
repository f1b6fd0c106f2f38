#pragma once
// Watches the consumers of the stream protocol in the whole cluster, for the findings and for the
// list of streams. It follows subscriptions in the statistics all the time. It asks streams for
// their stored offsets only on request, and all requests share the answers. Used by the
// management's thread.

#include <deque>
#include <functional>
#include <map>
#include <memory>

#include "broker/topology/catalog.h"
#include "mgmt-ui/features/findings/finding.h"
#include "mgmt-ui/features/findings/stream_memory.h"
#include "mgmt-ui/views/services/services.h"
#include "mgmt-ui/views/stats/stats_tables.h"

namespace coney::management::findings {

class StreamWatch {
 public:
  // A look at a stream serves for kFreshFor milliseconds, or for kFreshForEach times the number of
  // wanted streams if that is longer.
  static constexpr std::uint64_t kFreshFor = 2000, kFreshForEach = 20;
  static constexpr std::size_t kMostLooks = 16;  // At a time.
  static constexpr std::uint64_t kLongestLook = 2000, kPauseAfterFailure = 15'000;

  // Both outlive it. It asks no stream anything unless Services::has_stream_calls().
  StreamWatch(Services& services, const Catalog& catalog)
      : services_(services), catalog_(catalog) {}

  // Once a second.
  void tick();

  enum class Wanted : std::uint8_t { kNearRetention, kAll };
  // Looks again at the wanted streams that are due. `then` is called when that is done, which may
  // be at once, or with false after about kLongestLook. The looks then go on.
  using Then = std::function<void(bool is_complete)>;
  void refresh(Wanted wanted, Then then);
  // Drops the requests that wait, without calling them.
  void stop() { waiters_.clear(); }

  Findings findings() const;
  // Of the active subscriptions and of the stored offsets of absent consumers; nullopt if there are
  // none.
  std::optional<std::uint64_t> largest_lag(const CatalogQueue& stream) const;

 private:
  using Key = std::pair<std::string, std::string>;  // Vhost and name.
  using Arrivals = std::map<std::uint64_t, double>;
  struct Stream {
    StoredQueueId stored_id{};
    StreamMemory memory{};
    bool is_due = false;  // It waits for a look, or has one.
    std::optional<std::uint64_t> looked_at{};
    std::uint64_t rests_until = 0;
    // The results of the last look.
    Findings findings{};
    std::optional<std::uint64_t> stored_lag{};
    Arrivals arrivals{};
  };
  struct Look {
    Key key;
    QueueId id;
    std::uint64_t began_at = 0;
    WatchedStream seen{};
    std::size_t awaited = 0;
  };
  struct Waiter {
    std::uint64_t since = 0;
    Then then;
  };

  std::uint64_t now() const;
  const CatalogQueue* find_queue(const Key& key) const;
  Stream& stream_of(const CatalogQueue& queue);
  void find_streams();
  void note_first_offsets();
  void note_subscriptions();
  void note_subscriptions_of(const ConnectionStats& client, std::uint64_t at);
  WatchedStream from_statistics(const CatalogQueue& queue) const;

  void go_on();
  void begin_look(const Key& key);
  void ask(const std::shared_ptr<Look>& look, StreamCall call,
           std::function<void(const std::shared_ptr<Look>&, const StreamAnswer&)> take);
  void take_offsets(const std::shared_ptr<Look>& look, const StreamAnswer& answer);
  void end_look(const std::shared_ptr<Look>& look, bool has_failed);

  Services& services_;
  const Catalog& catalog_;
  std::optional<std::uint64_t> catalog_version_;  // The one that streams_ agrees with.
  std::map<Key, Stream> streams_;
  std::deque<Key> due_;
  std::vector<std::shared_ptr<Look>> looks_;  // An answer to any other look is ignored.
  std::deque<Waiter> waiters_;
  std::uint64_t ticks_ = 0;
  bool is_going_on_ = false;
};

}  // namespace coney::management::findings
