#include "broker/client/client_channel.h"
#include "broker/client/client_connection.h"

// What comes from queues, the topology and other shards.

namespace coney {

// ---- answers ----

void ClientConnection::on_queue_answer(QueueAnswerMail& mail) {
  changed();  // A subscription with a filter moves on without sending anything.
  if (!takes_own_answer(mail) && requests_.take(mail)) go_on();
}

void ClientConnection::on_topology_answer(TopologyAnswer& answer) {
  requests_.take(answer);
  go_on();
}

void ClientConnection::on_committed(bool durable) {
  requests_.take_commit(durable);
  go_on();
}

// ---- publishing ----

void ClientConnection::on_publish_credit(const PublishCreditMail& mail) {
  const bool has_stopped = !may_parse() || flow_.waits_for_consumers();
  flow_.take_credit(mail);
  if (has_stopped) go_on();
}

void ClientConnection::on_storage_ready() {
  flow_.storage_is_ready();
  go_on();
}

void ClientConnection::on_confirm(const ConfirmMail& mail) {
  ClientChannel* channel = running_channel(mail.first.channel);
  if (channel && !channel->closing()) channel->confirm(mail);
}

// ---- alarms ----

// A limit of a vhost is an alarm for its own connections.
void ClientConnection::on_alarm(const std::string& reason) {
  if (is_ending()) return;
  flow_.set_alarm(
      is_over_quota() ? "the vhost has reached its limit " + std::string(exceeded_limit_) : reason);
  changed();
  const bool stops_them = stops_publishers();
  if (!flow_.has_alarm()) return unblock();
  if (stops_them) return;
  // A publisher that is not being read would never come to its next message.
  bool publishes = flow_.waits_as_publisher();
  channels_.visit([&](ClientChannel& channel) { publishes |= channel.receives_content(); });
  if (publishes) block();
}

void ClientConnection::on_alarm_elsewhere(const std::string& reason) {
  if (is_ending()) return;
  flow_.set_alarm_elsewhere(reason);
  const bool stops_them = stops_publishers();
  if (reason.empty()) return unblock();
  if (!stops_them) block();
}

void ClientConnection::block() {
  if (flow_.block()) on_blocked(flow_.alarm_reason());
}

void ClientConnection::unblock() {
  if (!flow_.unblock()) return;
  socket_.count_as_read(shard_->now());  // What the client has sent meanwhile is yet to be read.
  on_unblocked();
  go_on();
}

// ---- deliveries ----

void ClientConnection::on_deliver(DeliverMail& mail) {
  untold_received_ += mail.messages.bytes();
  schedule_flush();
  deliver(mail);
}

void ClientConnection::deliver(DeliverMail& mail) {
  flow_.note_delivery();
  unread_deliveries_ += mail.messages.bytes();
  affinity().note(mail.queue.shard, mail.messages.size());
  if (ClientChannel* channel = running_channel(mail.consumer.channel))
    return channel->subscriptions().deliveries().deliver(mail);
  shard_->post(mail.queue.shard, unseen(mail));
}

void ClientConnection::on_consumer_cancelled(const ConsumerKey& consumer) {
  if (ClientChannel* channel = running_channel(consumer.channel))
    channel->subscriptions().consumers().cancelled_by_queue(consumer.number);
}

void ClientConnection::on_link_notice(const LinkNoticeMail& mail) {
  if (ClientChannel* channel = running_channel(mail.consumer.channel))
    channel->subscriptions().consumers().notified(mail.consumer.number, mail.notice);
}

void ClientConnection::on_node_lost(NodeNumber node) {
  if (state_ != State::kRunning) return;
  channels_.visit([node](ClientChannel& channel) { channel.subscriptions().node_lost(node); });
}

void ClientConnection::on_direct_reply(DirectReplyMail& mail) {
  if (ClientChannel* channel = running_channel(mail.channel))
    channel->subscriptions().deliveries().deliver(mail);
}

bool ClientConnection::takes_direct_replies(const DirectReplyAddress& address) {
  ClientChannel* channel = channels_.find(address.channel);
  return channel && channel->subscriptions().consumers().of_direct_replies(address.key);
}

UnackedList ClientConnection::unacked(ChannelNumber number, const UnackedCall& call) {
  ClientChannel* channel = channels_.find(number);
  if (!channel) return {};
  return channel->subscriptions().unacked().list(call, shard_->ticks(), Shard::kTickInterval);
}

// ---- definitions ----

void ClientConnection::on_vhost_deleted(const std::string& vhost) {
  if (identity_.vhost == vhost) force_close("vhost '" + vhost + "' is deleted");
}

void ClientConnection::on_user_deleted(const std::string& user) {
  if (identity_.user == user) force_close("user '" + user + "' is deleted");
}

}  // namespace coney
