#pragma once
// How a client's request finds a stream and waits for its answers. An error goes to
// ClientScope::fail(), and `then` is not called in that case. Used on the connection's shard.

#include <functional>
#include <string_view>
#include <vector>

#include "broker/client/client_scope.h"
#include "protocols/stream/commands.h"

namespace coney::stream_protocol {

// Names of publishers, groups and stored offsets have at most so many bytes, as in RabbitMQ.
inline constexpr std::size_t kLongestReference = 255;

// Begins the time that the present request may wait for streams. It is shorter than the ten seconds
// after which clients give up, and the connection's other requests wait meanwhile.
void begin_patience(ClientScope& client);

// These return false or null if the request has failed, or has to be repeated; see
// ClientScope::passes(). The first one checks only the permission.
bool may_access_stream(ClientScope& client, std::string_view name, Access access);
const CatalogQueue* find_permitted_stream(ClientScope& client, std::string_view name,
                                          Access access);
void ask_stream(ClientScope& client, const CatalogQueue& stream, StreamCall call,
                std::function<void(const StreamAnswer&)> then);

bool has_replica_here(const CatalogQueue& stream, const Shard& shard);

// An OffsetSpec of no kind means the next message.
StreamStart start_of(const OffsetSpec& spec);

// The nodes of a stream, among which this node is 0.
struct StreamPlace {
  Code code = Code::kStreamNotAvailable;
  NodeNumber leader{};
  std::vector<NodeNumber> replicas{};
};
// `answer` is the stream's answer to LocateStream.
StreamPlace place_in(const QueueAnswer& answer, QueueId stream, const Shard& shard);
// Waits briefly for streams that have no leader. It checks no permission, and never fails. The
// names have to live until `then` is called.
void locate_streams(ClientScope& client, Names names,
                    std::function<void(const std::vector<StreamPlace>&)> then);

}  // namespace coney::stream_protocol
