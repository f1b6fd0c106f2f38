#include "broker/channel/channel.h"
#include "broker/channel/client_audit.h"
#include "broker/connection/connection.h"
#include "broker/queue/interfaces/queue.h"
#include "broker/storage/shard_storage.h"
#include "broker/topology/topology.h"

// What comes back from queues, the topology and other shards.

namespace coney {

// ---- questions ----

void Connection::ask(const Asker& asker, QueueId id, QueueCall call, QueueThen then) {
  QueueCaller caller{.connection = id_, .channel = asker.channel, .waits_since = asker.waits_since};
  if (auto answer = shard_->ask(id, std::move(call), std::move(caller))) return then(*answer);
  awaited_.add({id, std::move(then), asker.channel, asker.may_be_suspended});
}

void Connection::ask_topology(TopologyCommand command, std::shared_ptr<CommandChain> chain,
                              TopologyThen then) {
  put_off_ = !chain || (put_off_ && !commands_.empty());
  commands_.push_back(std::move(then));
  shard_->topology().submit(id_, std::move(command), std::move(chain), actor_of(identity_));
}

void Connection::ask_direct_reply(const DirectReplyAddress& address,
                                  std::function<void(bool)> then) {
  if (const auto alive = shard_->ask(address, id_)) return then(*alive);
  awaited_.add({{address.connection.shard, 0, 0}, [then = std::move(then)](QueueAnswer& answer) {
                  then(answer.status == QueueStatus::kOk);
                }});
}

void Connection::pause(std::chrono::milliseconds time, std::function<void()> then) {
  awaited_.add({{}, [then = std::move(then)](QueueAnswer&) { then(); }});
  shard_->run_after(time, [&shard = *shard_, id = id_] { shard.answer({id}, {}, {}); });
}

bool Connection::takes_direct_replies(const DirectReplyAddress& address) {
  Channel* channel = find_channel(address.channel);
  return channel && channel->takes_direct_replies(address.key);
}

// ---- answers ----

void Connection::on_queue_answer(QueueAnswerMail& mail) {
  const QueueThen then = awaited_.take(mail.channel, mail.queue);
  if (!then) {  // closed meanwhile
    if (mail.answer.delivery) {
      shard_->settle({mail.queue, mail.answer.delivery->position, 1, Settlement::kReturnUnseen});
    }
    if (mail.answer.delete_now) shard_->tell(mail.queue, DeleteCall{});
    return;
  }
  then(mail.answer);
  take_early_answers();
}

void Connection::suspend_slow_channels() {
  if (!awaited_.tick()) return;
  last_read_ = shard_->now();  // The client's heartbeats are yet to be read.
  take_early_answers();
}

void Connection::take_early_answers() {
  while (!awaited_.blocks_connection() && !early_answers_.empty()) {
    TopologyAnswer answer = std::move(early_answers_.front());
    early_answers_.pop_front();
    take_topology_answer(answer);
  }
  go_on();
}

void Connection::on_topology_answer(TopologyAnswer& answer) {
  if (awaited_.blocks_connection()) return early_answers_.push_back(std::move(answer));
  take_topology_answer(answer);
  go_on();
}

void Connection::take_topology_answer(TopologyAnswer& answer) {
  if (commands_.empty()) return;  // closed meanwhile
  TopologyThen then = std::move(commands_.front());
  commands_.pop_front();
  then(answer);
}

void Connection::forget_answers() {
  awaited_ = {};
  held_frames_ = {};
  commands_.clear();
  early_answers_.clear();
  commit_then_ = nullptr;
}

// ---- publishing ----

void Connection::on_publish_credit(const PublishCreditMail& mail) {
  const bool stopped = !may_parse() || waits_for_consumers();
  publish_credit_used_ -= std::min(mail.bytes, publish_credit_used_);
  outruns_ = mail.pace != Pace::kFree;
  if (outruns_) keep_pace(mail.pace);
  if (stopped) go_on();
}

// One that consumes is never held: its acknowledgements come behind what it publishes.
void Connection::keep_pace(Pace pace) {
  if (pace == Pace::kReleased) {
    held_ = false;
  } else if (pace == Pace::kHeld && !consumes_) {
    held_ = true;
    in_flow_ = kTicksInFlow;
  } else {
    bite_ = true;
  }
}

void Connection::wait_for_storage() {
  if (!std::exchange(waits_for_storage_, true)) shard_->wait_for_storage(id_);
}

void Connection::on_storage_ready() {
  waits_for_storage_ = false;
  go_on();
}

void Connection::await_commit(TxId id, bool logged, std::vector<ShardId> others,
                              std::function<void(bool)> then) {
  commit_then_ = std::move(then);
  const Durability durability = shard_->config().durability_of(identity_.vhost);
  shard_->storage().commit(id, durability, logged, std::move(others),
                           [&shard = *shard_, to = id_](bool durable) {
                             if (ShardClient* client = shard.find(to))
                               client->on_committed(durable);
                           });
}

void Connection::on_committed(bool durable) {
  if (auto then = std::exchange(commit_then_, nullptr)) then(durable);
  go_on();
}

void Connection::on_confirm(const ConfirmMail& mail) {
  Channel* channel = find_channel(mail.first.channel);
  if (channel && !channel->closing() && state_ == State::kRunning) channel->confirm(mail);
}

// ---- alarms ----

// Nothing of the message is taken before the alarm is over.
void Connection::hold_back(const amqp::Frame& header) {
  blocked_header_.emplace(header.channel, header.payload);
  block();
}

void Connection::block() {
  if (std::exchange(blocked_, true)) return;
  tell_alarm();
}

void Connection::on_alarm(const std::string& reason) {
  if (state_ == State::kClosing || state_ == State::kClosed) return;
  alarm_ = reason;
  changed();
  if (!alarm_.empty()) {
    const bool publishes = std::any_of(channels_.begin(), channels_.end(), [](const auto& each) {
      return each.second->receives_content();
    });
    // A publisher that is not being read would never come to its next message.
    if (publishes || waits_for_storage_ || publish_credit_used_ >= kPublishCredit) block();
    return;
  }
  unblock();
}

void Connection::on_alarm_elsewhere(const std::string& reason) {
  if (state_ == State::kClosing || state_ == State::kClosed) return;
  reason.empty() ? --alarms_elsewhere_ : ++alarms_elsewhere_;
  if (!reason.empty() || alarms_elsewhere_ == 0) alarm_elsewhere_ = reason;
  reason.empty() ? unblock() : block();
}

void Connection::unblock() {
  if (!blocked_ || !alarm_.empty() || !alarm_elsewhere_.empty()) return;
  blocked_ = false;
  last_read_ = shard_->now();  // what the client sent meanwhile is yet to be read
  tell_alarm();
  if (const auto held = std::exchange(blocked_header_, std::nullopt)) {
    Channel* channel = find_channel(held->first);
    if (channel && !channel->closing()) channel->on_header(held->second);
  }
  go_on();
}

void Connection::tell_alarm() {
  if (!identity_.connection_blocked || state_ != State::kRunning) return;
  const std::string& reason = alarm_.empty() ? alarm_elsewhere_ : alarm_;
  if (blocked_) return send(0, amqp::ConnectionBlocked{.reason = reason});
  send(0, amqp::ConnectionUnblocked{});
}

// ---- deliveries ----

void Connection::on_deliver(DeliverMail& mail) {
  untold_received_ += mail.messages.bytes();
  schedule_flush();
  deliver(mail);
}

void Connection::deliver(DeliverMail& mail) {
  consumes_ = true;
  affinity().note(mail.queue.shard, mail.messages.size());
  Channel* channel = find_channel(mail.consumer.channel);
  if (channel && state_ == State::kRunning) return channel->deliver(mail);
  shard_->post(mail.queue.shard, unseen(mail));
}

void Connection::on_consumer_cancelled(const ConsumerKey& consumer) {
  Channel* channel = find_channel(consumer.channel);
  if (channel && state_ == State::kRunning) channel->consumer_cancelled(consumer.number);
}

void Connection::on_node_lost(NodeNumber node) {
  if (state_ != State::kRunning) return;
  for (const auto& [number, channel] : channels_) channel->node_lost(node);
}

void Connection::on_direct_reply(DirectReplyMail& mail) {
  Channel* channel = find_channel(mail.channel);
  if (channel && state_ == State::kRunning) channel->direct_reply(mail);
}

}  // namespace coney
