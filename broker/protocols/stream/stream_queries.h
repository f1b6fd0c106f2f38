#pragma once
// The requests that ask about streams and super streams, and change nothing. Their permissions are
// those of RabbitMQ 4.3. Used on the connection's shard.

#include "broker/client/client_scope.h"
#include "broker/protocols/stream/stored_offsets.h"
#include "broker/protocols/stream/stream_lookup.h"
#include "broker/protocols/stream/wire.h"
#include "broker/shard/stream_addresses.h"

namespace coney::stream_protocol {

// Where this node is to be reached by the connection's client.
StreamAddress advertised_address(const ClientConnection& connection, bool is_tls);

class StreamQueries {
 public:
  // The references outlive it.
  StreamQueries(ClientScope& client, Wire& wire, StoredOffsets& offsets, bool is_tls)
      : client_(client), wire_(wire), offsets_(offsets), is_tls_(is_tls) {}

  // The requests' views have to live until they are answered.
  void sequence(const QuerySequence& request);
  void offset(const QueryOffset& request);
  void resolve(const ResolveOffset& request);
  void statistics(const StreamStats& request);
  void metadata(const Metadata& request);
  void route(const Route& request);
  void partitions(const Partitions& request);

 private:
  MaybeError check_read_or_write(Question question);
  const Exchange* find_super_stream(std::string_view name, MaybeError refusal);
  void send_metadata(std::uint32_t correlation, const Names& refused, const Names& located,
                     const std::vector<StreamPlace>& places);

  ClientScope& client_;
  Wire& wire_;
  StoredOffsets& offsets_;
  const bool is_tls_;
};

}  // namespace coney::stream_protocol
