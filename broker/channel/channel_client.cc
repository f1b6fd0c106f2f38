#include "broker/channel/channel_client.h"

#include <cassert>

namespace coney {

// A vhost takes its connections with it.
Vhost& ChannelClient::vhost() {
  Vhost* vhost = catalog().find_vhost(vhost_name());
  assert(vhost);
  return *vhost;
}

void ChannelClient::fail_connection(ReplyCode code, std::string text) {
  connection_.fail(number_, connection_error(code, std::move(text)), {});
}

void ChannelClient::command(TopologyCommand command, std::function<void(bool existed)> then) {
  if (!commands_) commands_ = std::make_shared<CommandChain>();
  ++unanswered_commands_;
  connection_.ask_topology(std::move(command), commands_,
                           [this, then = std::move(then), method = method_](auto& answer) {
                             --unanswered_commands_;
                             if (answer.skipped || closing_) return;  // one before it has failed
                             method_ = method;
                             if (answer.error) return fail(*answer.error);
                             then(answer.existed);
                           });
}

void ChannelClient::delete_queue(QueueId queue, const std::string& name,
                                 std::function<void()> then) {
  const StoredQueueId id = catalog().stored_id(vhost_name(), name, queue);
  connection_.ask_topology(DeleteQueue{vhost_name(), name, id, deletion_reason::kAutoDelete},
                           nullptr, [this, queue, then = std::move(then)](TopologyAnswer& answer) {
                             if (answer.error) shard().tell(queue, DeleteCall{});
                             then();
                           });
}

}  // namespace coney
