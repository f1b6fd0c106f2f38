#pragma once
// The requests that create and delete streams and super streams. A creation is answered when the
// streams have leaders, or have had time to elect them. Used on the connection's shard.

#include <string>
#include <vector>

#include "broker/access/rules/super_streams.h"
#include "broker/client/client_scope.h"
#include "broker/protocols/stream/wire.h"

namespace coney::stream_protocol {

class StreamChanges {
 public:
  // The arguments outlive it.
  StreamChanges(ClientScope& client, Wire& wire) : client_(client), wire_(wire) {}

  void create(const Create& request);
  void remove(const Delete& request);
  void create_super_stream(const CreateSuperStream& request);
  void remove_super_stream(const DeleteSuperStream& request);

 private:
  void reply_with_leaders(const std::vector<QueueRecord>& streams);

  ClientScope& client_;
  Wire& wire_;
};

}  // namespace coney::stream_protocol
