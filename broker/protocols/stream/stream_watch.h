#pragma once
// Watches the streams that a connection uses. If a stream is deleted, a stream that the client
// publishes to gets another leader, this node loses its replica of a stream that the client reads,
// or the user loses a permission, it ends all publishers and subscriptions of that stream and sends
// a MetadataUpdate. Used on the connection's shard.

#include <cstdint>

#include "broker/protocols/stream/publishers.h"
#include "broker/protocols/stream/readers.h"
#include "broker/protocols/stream/rights_watch.h"

namespace coney::stream_protocol {

class StreamWatch {
 public:
  // The arguments outlive it.
  StreamWatch(ClientScope& client, Wire& wire, BackgroundCalls& calls, StreamUses& uses,
              Publishers& publishers, Readers& readers, RefusalLog& log)
      : client_(client),
        wire_(wire),
        calls_(calls),
        uses_(uses),
        publishers_(publishers),
        readers_(readers),
        rights_(client, uses, log) {}

  // Ends what is due. It is cheap if nothing has changed.
  void review();
  // Asks for the leaders and the permissions, and forgets the streams that are no longer used.
  void tick();
  // Notes the streams that the user may no longer use. It is a step for ClientScope::authorise().
  void check_rights() { rights_.check_renewed(); }
  // The connection ends, and the client is told nothing more.
  void stop() { is_stopped_ = true; }

 private:
  bool has_changed(const StreamUse& use) const;
  void locate(StreamUse& use);
  void end(StreamUse& use);

  ClientScope& client_;
  Wire& wire_;
  BackgroundCalls& calls_;
  StreamUses& uses_;
  Publishers& publishers_;
  Readers& readers_;
  RightsWatch rights_;
  std::uint64_t reviewed_version_ = 0;  // Of the catalog.
  bool awaits_confirms_ = false;
  bool is_stopped_ = false;
};

}  // namespace coney::stream_protocol
