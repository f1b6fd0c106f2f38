#include "broker/server/topology_mailer.h"

#include "broker/bridge/bridges.h"
#include "broker/shard/shard.h"
#include "broker/shard/shard_routes.h"

namespace coney {

void TopologyMailer::publish(std::shared_ptr<const Changes> changes) {
  for (const Shard* shard : context_.shards) send(shard->id(), ChangesMail{changes});
  for (const auto& extension : extensions_) extension->apply(changes);
  bridges_.apply(*changes);
}

void TopologyMailer::announce(const std::vector<BrokerEvent>& events) {
  Shard* const first = context_.shards.front();
  first->deliver_task([first, events] {
    for (const BrokerEvent& event : events) first->routes().announce(event);
  });
}

void TopologyMailer::answer(ConnectionId to, TopologyAnswer answer) {
  send(to.shard, TopologyAnswerMail{to, std::move(answer)});
}

void TopologyMailer::close_connection(ConnectionId connection, std::string reason) {
  send(connection.shard, CloseConnectionMail{connection, std::move(reason)});
}

void TopologyMailer::retire(QueueId queue) {
  send(queue.shard, QueueRetiredMail{queue});
}

void TopologyMailer::send(ShardId to, Mail mail) {
  batch_.push_back(std::move(mail));
  context_.shards[index_of(to)]->deliver_mail(batch_);
}

}  // namespace coney
