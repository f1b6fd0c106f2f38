#pragma once
// The offsets that one connection stores. One StoreOffset for each stream and name is on its way,
// and of those that come meanwhile only the last is kept. Used on the connection's shard.

#include <cstdint>
#include <map>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "broker/client/client_scope.h"
#include "broker/protocols/stream/background_calls.h"
#include "broker/protocols/stream/stream_uses.h"

namespace coney::stream_protocol {

struct StoreOffset;

class StoredOffsets {
 public:
  using Names = std::pair<std::string, std::string>;  // Stream, then name.

  // The arguments outlive it.
  StoredOffsets(ClientScope& client, BackgroundCalls& calls, StreamUses& uses)
      : client_(client), calls_(calls), uses_(uses) {}

  // The next StoreOffset has to wait for answers.
  bool is_full() const { return offsets_.size() >= kMostNames; }
  void store(const StoreOffset& request);
  // The client knows this offset, so a lower one that follows is meant to rewind it.
  void note_known(const Names& names, std::uint64_t offset);
  // Sends what waits, so that the stream has it before the connection's next call.
  void send_all_of(std::string_view stream);
  void send_all();
  // Repeats the calls that have failed.
  void tick();

 private:
  static constexpr std::size_t kMostNames = 1024, kMostDoubtful = 16;

  struct Offset {
    StoredQueueId stream{};
    std::uint64_t value = 0;
    bool is_unsent = false;
    std::uint32_t calls = 0;  // That have no answer yet.
    Shard::Clock::time_point came_at{};
    bool follows_pause = false;
    std::uint64_t sent = 0;   // The value of the last call.
    bool has_failed = false;  // A call has failed, and the later ones have relied on it.
    std::vector<std::uint64_t> doubtful{};  // The values of failed calls, which may yet be stored.
  };
  using ByNames = std::map<Names, Offset>;

  // Returns the next offset, because it forgets this one if it has nothing more to do.
  ByNames::iterator send(ByNames::iterator offset);
  void take_answer(ByNames::iterator offset, std::uint64_t value, const QueueAnswer& answer);

  ClientScope& client_;
  BackgroundCalls& calls_;
  StreamUses& uses_;
  ByNames offsets_;
  std::map<Names, std::uint64_t> known_;  // At most kMostNames.
};

}  // namespace coney::stream_protocol
