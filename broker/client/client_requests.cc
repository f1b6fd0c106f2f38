#include "broker/client/client_requests.h"

#include "broker/client/client_audit.h"
#include "broker/client/client_connection.h"
#include "broker/client/submit.h"
#include "broker/queue/storage/shard_storage.h"

namespace coney {

// ---- requests ----

void ClientRequests::ask(const Asker& asker, QueueId queue, QueueCall call, QueueThen then) {
  QueueCaller caller{
      .connection = connection_.id(), .channel = asker.channel, .waits_since = asker.waits_since};
  if (auto answer = connection_.shard().routes().ask(queue, std::move(call), std::move(caller)))
    return then(*answer);
  awaited_.add({queue, std::move(then), asker.channel, asker.may_be_suspended});
}

void ClientRequests::ask_direct_reply(const DirectReplyAddress& address,
                                      std::function<void(bool)> then) {
  if (const auto alive = connection_.shard().routes().ask(address, connection_.id()))
    return then(*alive);
  awaited_.add({{address.connection.shard, 0, 0}, [then = std::move(then)](QueueAnswer& answer) {
                  then(answer.status == QueueStatus::kOk);
                }});
}

void ClientRequests::pause(std::chrono::milliseconds time, std::function<void()> then) {
  pause_channel(0, time, std::move(then));
}

void ClientRequests::pause_channel(ChannelNumber channel, std::chrono::milliseconds time,
                                   std::function<void()> then) {
  awaited_.add({{}, [then = std::move(then)](QueueAnswer&) { then(); }, channel, channel != 0},
               true);
  Shard& shard = connection_.shard();
  shard.run_after(time, [&shard, id = connection_.id(), channel] {
    shard.answer({.connection = id, .channel = channel}, {}, {});
  });
}

Suspend ClientRequests::suspension() {
  return [this](std::function<void()> go_on) -> Wake {
    awaited_.add({{}, [go_on = std::move(go_on)](QueueAnswer&) { go_on(); }});
    return [&shard = connection_.shard(), id = connection_.id()] {
      shard.deliver_task([&shard, id] { shard.answer({id}, {}, {}); });
    };
  };
}

void ClientRequests::await_commit(TxId id, bool logged, std::vector<ShardId> others,
                                  std::function<void(bool)> then) {
  commit_then_ = std::move(then);
  Shard& shard = connection_.shard();
  const Durability durability = shard.config().durability_of(connection_.identity().vhost);
  shard.storage().commit(id, durability, logged, std::move(others),
                         [&shard, to = connection_.id()](bool durable) {
                           if (ShardClient* client = shard.connections().find(to))
                             client->on_committed(durable);
                         });
}

void ClientRequests::ask_topology(PermittedCommand command, std::shared_ptr<CommandChain> chain,
                                  TopologyThen then) {
  is_put_off_ = !chain || (is_put_off_ && has_commands());
  commands_.push_back(std::move(then));
  submit_for(connection_.id(), connection_.shard(), std::move(command), std::move(chain),
             actor_of(connection_.identity()));
}

// ---- answers ----

bool ClientRequests::take(QueueAnswerMail& mail) {
  if (const QueueThen then = awaited_.take(mail.channel, mail.queue)) {
    then(mail.answer);
    take_early_answers();
    return true;
  }
  Shard& shard = connection_.shard();
  if (mail.answer.delivery)
    shard.routes().settle(
        {mail.queue, mail.answer.delivery->position, 1, Settlement::kReturnUnseen});
  if (mail.answer.delete_now)
    shard.routes().tell(mail.queue, DeleteCall{.if_unused = mail.answer.consumers == 0});
  return false;
}

void ClientRequests::take(TopologyAnswer& answer) {
  if (awaited_.blocks_connection()) return early_answers_.push_back(std::move(answer));
  answer_command(answer);
}

void ClientRequests::take_commit(bool durable) {
  if (auto then = std::exchange(commit_then_, nullptr)) then(durable);
}

bool ClientRequests::suspend_slow_channels() {
  if (!awaited_.blocks_connection() || !awaited_.tick()) return false;
  take_early_answers();
  return true;
}

void ClientRequests::take_early_answers() {
  while (!awaited_.blocks_connection() && !early_answers_.empty()) {
    TopologyAnswer answer = std::move(early_answers_.front());
    early_answers_.pop_front();
    answer_command(answer);
  }
}

void ClientRequests::answer_command(TopologyAnswer& answer) {
  if (commands_.empty()) return;  // The connection has been closed meanwhile.
  const TopologyThen then = std::move(commands_.front());
  commands_.pop_front();
  then(answer);
}

void ClientRequests::forget_all() {
  awaited_ = {};
  commands_.clear();
  early_answers_.clear();
  commit_then_ = nullptr;
}

}  // namespace coney
