#include "broker/server/topology_mailer.h"

#include "broker/bridge/bridges.h"
#include "broker/shard/concerned_shards.h"
#include "broker/shard/shard.h"
#include "broker/shard/shard_routes.h"

namespace coney {

void TopologyMailer::publish(const CatalogUpdatePtr& update) {
  const std::vector<Shard*>& shards = context_.shards;
  const auto concerned = concerned_shards(published_, update->changes, shards.size());
  published_ = update->catalog;
  for (const auto& extension : extensions_) extension->expect_update();
  for (std::size_t n = 0; n != shards.size(); ++n) {
    if (concerned[n]) send(shards[n]->id(), ChangesMail{update});
  }
  // A sleeping shard must not keep the changes of a large import in memory.
  const CatalogUpdatePtr version = share(CatalogUpdate{{}, published_});
  for (std::size_t n = 0; n != shards.size(); ++n) {
    if (!concerned[n]) shards[n]->leave_version(version);
  }
  for (const auto& extension : extensions_) extension->apply(update);
  bridges_.apply(update->changes);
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
