#include "broker/shard/peer.h"

#include <algorithm>
#include <utility>

#include "broker/base/log/log.h"
#include "broker/queue/interfaces/queue.h"
#include "broker/queue/storage/shard_storage.h"
#include "broker/shard/server_context.h"
#include "broker/shard/shard.h"
#include "broker/shard/shard_connections.h"
#include "broker/shard/shard_groups.h"
#include "broker/shard/shard_queues.h"
#include "broker/shard/shard_routes.h"

namespace coney {
namespace {

// A batch of this size fits the other node's CPU cache, and is processed while the next arrives.
constexpr std::size_t kFullBatch = std::size_t{96} << 10;

// A stream's consumer and a consumer with link credit have limits of their own.
bool is_under_channel_limit(const SubscribeCall& call) {
  return !call.reading && !call.options.has_link_credit;
}

}  // namespace

Peer::Peer(Shard& shard, PeerLinks& links, NodeNumber self, NodeNumber node)
    : shard_(shard), links_(links), self_(self), node_(node), calls_(shard) {}

// ---- outgoing mail ----

PeerWriter& Peer::batch_for(Batches& batches, ShardId to) {
  const auto shard = static_cast<std::uint8_t>(static_cast<std::uint16_t>(to));
  PeerWriter& batch =
      batches.try_emplace(shard, self_, reads_pieces_ ? &shared_ : nullptr).first->second;
  if (batch.empty()) batch.begin(static_cast<std::uint8_t>(index_of(shard_.id())), shard);
  return batch;
}

// A node that has restarted with fewer shards drops the mail for the others. Its queues have such
// addresses until the definitions name the new ones.
bool Peer::reaches(ShardId to) const {
  return connected_ && static_cast<std::uint8_t>(static_cast<std::uint16_t>(to)) < shards_;
}

template <typename... What>
void Peer::write(ShardId to, What&&... what) {
  if (!connected_) return;
  PeerWriter& batch = batch_for(outgoing_, to);
  write_peer_mail(batch, std::forward<What>(what)...);
  if (batch.size() >= kFullBatch && open_parts_ == 0) finish(batch);
}

void Peer::finish(PeerWriter& batch) {
  shared_.flush();
  lane_.window().note_batch(batch.size());
  full_.push_back(batch.take_parcel());
}

template <typename Kind>
void Peer::write_batch(ShardId to, const Kind& mail) {
  if (reads_batches_) return write(to, mail);
  for (std::uint32_t n = 0; n != mail.messages.size(); ++n) write(to, mail.one(n));
}

// A transaction has to fit into one frame, so the messages of a large one travel outside of it.
void Peer::write_publish(ShardId to, const PublishMail& mail) {
  constexpr std::size_t kWorthSharing = 512;
  const MessageRef& first = mail.messages.front();
  if (mail.messages.bytes() >= kWorthSharing) {
    if (last_published_ && &*last_published_ == &*first) shared_.share_from(0);
    last_published_ = first;
  }
  if (open_parts_ != 0 && batch_for(outgoing_, to).size() >= kFullBatch) shared_.share_from(0);
  write_batch(to, mail);
  shared_.share_from(kLargeMessage);
}

bool Peer::withholds_credit() const {
  return !shard_.alarm().empty() || shard_.storage().congested();
}

// Nothing slows down the senders of direct replies, events and traces, which arrive at most once.
bool Peer::admits_without_credit(ShardId to, std::uint64_t bytes) {
  if (!connected_ || !reads_pieces_) return true;
  const std::uint64_t now = shard_.uptime();
  if (without_credit_.needs_mark()) write(to, PeerMail(PeerMark{without_credit_.mark(now), false}));
  if (!without_credit_.is_jammed(now)) {
    drops_mail_ &= !without_credit_.is_open();
    without_credit_.add(bytes);
    return true;
  }
  if (!std::exchange(drops_mail_, true))
    log::warning(log::Category::kDefault,
                 "a link to another node is too slow; direct replies, events and traces for that "
                 "node are dropped");
  return false;
}

struct Peer::Posting {
  Peer& peer;
  const ShardId to;

  void operator()(DirectReplyMail&& mail) {
    if (peer.admits_without_credit(to, mail.message->size()))
      peer.write(to, PeerMail(std::move(mail)));
  }
  void operator()(PublishMail&& mail) {
    if (!mail.id.connection.valid() && mail.id.sequence == 0 &&
        !peer.admits_without_credit(to, mail.messages.bytes()))
      return;
    if (!peer.reaches(to)) [[unlikely]]
      return peer.refuse(mail);
    peer.publish_credit_[mail.id.connection] += mail.messages.bytes();
    if (mail.id.sequence != 0) peer.publishes_.add(mail.id, mail.messages.size());
    if (!peer.alarm_.empty()) [[unlikely]] {
      peer.block(mail.id.connection);
      if (peer.must_await_alarm(mail)) return peer.held_.push_back(std::move(mail));
    }
    peer.write_publish(to, mail);
  }
  void operator()(QueueCallMail&& mail) {
    const bool nobody_waits = mail.caller.is_nobody();
    const auto* subscribe = std::get_if<SubscribeCall>(&mail.call);
    const bool is_too_new = subscribe && subscribe->options.has_link_credit && !peer.reads_links_;
    if (!peer.reaches(to) || is_too_new) {
      return nobody_waits ? void()
                          : peer.shard_.answer(std::move(mail.caller), mail.queue,
                                               {.status = QueueStatus::kGone});
    }
    std::optional<ConsumerTurn> turn;
    std::optional<ConsumerKey> subscribes;
    if (subscribe) {
      peer.subscribe(to, *subscribe);
      subscribes = subscribe->key;
      if (!subscribe->reading) turn = {mail.queue, subscribe->key};
    }
    const std::uint64_t number =
        nobody_waits ? 0 : peer.add_call(mail.queue, std::move(mail.caller), subscribes);
    PeerCall call{number, mail.queue, std::move(mail.call)};
    peer.write(to, peer.reads_whole_calls_ ? PeerMail(PeerWholeCall{std::move(call)})
                                           : PeerMail(std::move(call)));
    // The consumer must be in the queue's rotation by the time that its client reads consume-ok.
    if (turn) peer.write(to, ResumeMail{{*turn}});
  }
  // The node may have come back with an older version. Its former consumers are gone then.
  void operator()(LinkGrantMail&& mail) {
    if (peer.reads_links_) peer.write(to, PeerMail(mail));
  }
  void operator()(LinkNoticeMail&& mail) {
    if (peer.reads_links_) peer.write(to, PeerMail(mail));
  }
  void operator()(AnnotatedSettleMail&& mail) {
    if (peer.reads_links_) return peer.write(to, PeerMail(std::move(mail)));
    peer.write(to, PeerMail(SettleMail{mail.queue, mail.position, 1, mail.settlement}));
  }
  void operator()(PublishRequestMail&& mail) {
    if (!peer.reaches(to)) return mail.then({});
    const std::uint64_t number = peer.add_call(mail.queue, std::move(mail.then));
    PeerRequest request{number, mail.queue, std::move(mail.messages)};
    if (mail.transfer && peer.reads_transfers_)
      return peer.write(to, PeerTransfer{std::move(request), *mail.transfer});
    peer.write(to, std::move(request));
  }
  void operator()(DirectReplyQueryMail&& mail) {
    const QueueId none{to, 0, 0};
    if (!peer.reaches(to)) {
      return peer.shard_.answer({mail.caller}, none, {.status = QueueStatus::kGone});
    }
    peer.write(to, PeerReplyQuery{peer.add_call(none, QueueCaller{mail.caller}), mail.address});
  }
  void operator()(DeadLetterMail&& mail) {
    if (mail.source.valid() && peer.reaches(to)) {
      peer.dead_letters_.insert({mail.source, mail.position, mail.queue});
    } else if (mail.source.valid()) {
      return peer.shard_.post(mail.source.shard,
                              DeadLetterArrivedMail{mail.source, mail.position, mail.queue, false});
    }
    peer.write(to, std::move(mail));
  }
  void operator()(TransactionMail&& mail) {
    if (!peer.reaches(to)) return mail.begin ? void() : peer.lose_part(mail.id);
    if (!mail.begin) peer.parts_.insert(mail.id);
    peer.open_parts_ += mail.begin ? 1 : -1;
    peer.write(to, mail);
  }
  // The other node's part of a transaction is a separate transaction, which that node ends.
  void operator()(TransactionEndedMail&&) {}
  void operator()(BrowseMail&& mail) {
    if (!peer.reaches(to)) return mail.then({.failed = true});
    const std::uint64_t number = peer.add_call(mail.queue, std::move(mail.then));
    peer.write(to, PeerBrowse{number, mail.queue, mail.call});
  }

  void operator()(DeliverMail&& mail) {
    if (std::exchange(mail.limited, false)) [[unlikely]]
      peer.limit(mail);
    peer.write_batch(to, mail);
  }
  void operator()(ConfirmMail&& mail) {
    if (mail.is_of_deleted_queue() && !peer.reads_deletions_) mail.accepted = true;
    const bool has_reason = !mail.accepted && mail.refused_by.valid() && peer.reads_links_;
    peer.write(to, has_reason ? PeerMail(PeerRefusal{mail}) : PeerMail(mail));
  }
  void operator()(PublishCreditMail&& mail) {
    if (!peer.withholds_credit()) return peer.write(to, mail);
    PublishCreditMail& held = peer.owed_to_publishers_.of({mail.publisher, to});
    held = {mail.publisher, held.bytes + mail.bytes, std::max(held.pace, mail.pace)};
  }

  // All other mail needs no bookkeeping.
  template <typename Other>
  void operator()(Other&& mail) {
    if constexpr (std::is_constructible_v<PeerMail, Other&&>) {
      peer.write(to, PeerMail(std::forward<Other>(mail)));
    } else {
      assert(!"mail that stays on its node");
    }
  }
};

void Peer::post(ShardId to, Mail&& mail) {
  std::visit([&](auto& each) { Posting{*this, to}(std::move(each)); }, mail);
}

void Peer::post(ShardId to, PublishMail&& mail) {
  Posting{*this, to}(std::move(mail));
}

void Peer::post(ShardId to, DeliverMail&& mail) {
  Posting{*this, to}(std::move(mail));
}

// On each node, the stored id of a replicated queue determines its shard.
ShardId Peer::shard_for(StoredQueueId queue) const {
  return shard_of(node_, shard_of_replicated(queue, shards_));
}

void Peer::post(StoredQueueId queue, const GroupMessage& message) {
  if (!connected_) return;
  const ShardId to = shard_for(queue);
  const auto* raft = std::get_if<RaftMessage>(&message);
  if (raft && raft->overtakes) return write_peer_mail(batch_for(overtaking_, to), queue, message);
  const std::size_t limit = ReplicationMemory::most_kept(shard_.storage().queue_window());
  if (reads_pieces_ && !lane_.offer(queue, message, limit)) return;
  // The announcement of a large request is of use only in an earlier frame.
  const auto* asked = std::get_if<ProxyMessage>(&message);
  const auto* attach = asked ? std::get_if<AttachRequest>(&asked->what) : nullptr;
  if (attach && attach->is_large() && open_parts_ == 0) finish(batch_for(outgoing_, to));
  write(lane_shard_ = to, queue, message);
  mark_if_due();
}

void Peer::mark_if_due() {
  LinkWindow& window = lane_.window();
  if (window.needs_mark()) write(lane_shard_, PeerMail(PeerMark{window.mark(shard_.uptime())}));
}

void Peer::limit(const DeliverMail& mail) {
  assert(mail.messages.size() == 1);
  const auto client = clients_.find(mail.consumer.connection);
  if (client == clients_.end()) return;
  limited_.emplace(std::pair(mail.queue, mail.position),
                   Limited{client->first, client->second.gate(mail.consumer.channel)->limit});
}

void Peer::end_turn() {
  open_parts_ = 0;
  if (!readers_.empty()) give_back_room();
  if (!owed_to_publishers_.empty() && !withholds_credit()) {
    owed_to_publishers_.give_back(
        [this](const Account& to, const PublishCreditMail& credit) { write(to.second, credit); });
  }
  while (const auto piece = lane_.next_piece()) {
    write(lane_shard_ = shard_for(piece->queue), *piece);
    mark_if_due();
  }
  for (auto& [shard, batch] : outgoing_) {
    if (!batch.empty()) finish(batch);
  }
  shared_.end_turn();
  last_published_.reset();
  if (!full_.empty()) links_.send(node_, session_, std::exchange(full_, {}));
  for (auto& [shard, batch] : overtaking_) {
    if (!batch.empty()) links_.overtake(node_, session_, batch.take_parcel());
  }
}

// A slow client leaves deliveries in its connection's buffer, and the queue then gets no credit.
// The connection resumes its consumers when it has room again.
void Peer::give_back_room() {
  std::erase_if(readers_,
                [this](const auto& each) { return !shard_.connections().find(each.first); });
  for (auto& [connection, reader] : readers_) tell_prefetches(connection, reader);
  const auto has_room = [this](const Account& account) {
    const auto reader = readers_.find(account.first);
    return reader == readers_.end() || reader->second.window->open();
  };
  owed_to_queues_.give_back_if(has_room, [this](const Account& to, std::uint64_t bytes) {
    write(to.second, DeliveryCredit{to.first, bytes});
  });
}

void Peer::subscribe(ShardId to, const SubscribeCall& call) {
  const auto& [connection, channel, number] = call.key;
  Reader& reader = readers_[connection];
  reader.window = call.options.gate->window;
  if (!is_under_channel_limit(call)) return;
  Prefetch& prefetch = reader.prefetches[channel];
  prefetch.limit = call.options.gate->limit;
  const std::int32_t limit = prefetch.limit->limit();
  prefetch.told[to] = limit;
  write(to, PeerPrefetch{connection, channel, static_cast<std::uint64_t>(limit), true});
}

void Peer::tell_prefetches(ConnectionId connection, Reader& reader) {
  for (auto& [channel, prefetch] : reader.prefetches) {
    const std::int32_t limit = prefetch.limit->limit();
    for (auto& [shard, told] : prefetch.told) {
      if (std::exchange(told, limit) == limit) continue;
      write(shard, PeerPrefetch{connection, channel, static_cast<std::uint64_t>(limit), false});
    }
  }
}

// ---- alarms of the other node ----

void Peer::set_alarm(std::string reason) {
  alarm_ = std::move(reason);
  if (!alarm_.empty()) {
    for (const auto& [connection, bytes] : publish_credit_) block(connection);
    return;
  }
  for (const PublishMail& mail : std::exchange(held_, {})) write_publish(mail.queue.shard, mail);
  for (const ConnectionId connection : std::exchange(blocked_, {})) {
    if (ShardClient* client = shard_.connections().find(connection)) client->on_alarm_elsewhere({});
  }
}

// A commit cannot wait, because it has a deadline.
bool Peer::must_await_alarm(const PublishMail& mail) {
  if (!mail.id.connection.valid() || open_parts_ != 0) return false;
  return !held_.empty() || !shard_.groups().lets_pass_alarm(mail.messages.bytes());
}

void Peer::block(ConnectionId connection) {
  if (!blocked_.insert(connection).second) return;
  if (ShardClient* client = shard_.connections().find(connection))
    client->on_alarm_elsewhere(alarm_);
}

// ---- incoming mail ----

struct Peer::Receiving {
  Peer& peer;
  const ShardId from;
  const Payload& batch;
  const bool has_shared_messages;
  // The messages of the previous PublishMail, and their place in the log if they were repeated.
  MessageRef published{};
  BodyId body{};

  // Mail for queues on this node.
  void operator()(PublishMail& mail) {
    if (has_shared_messages) log_once(mail);
    peer.shard_.routes().handle_publish(mail);
  }
  void operator()(PeerCall& call) { peer.ask(from, std::move(call)); }
  void operator()(PeerTransfer& mail) { (*this)(mail.request, mail.transfer); }
  void operator()(PeerRequest& request, std::optional<Transfer> transfer = {}) {
    const auto then = [&peer = peer, from = from, number = request.number,
                       session = peer.session_](const PublishAnswer& answer) {
      if (peer.session_ == session) peer.write(from, PeerRequestAnswer{number, answer});
    };
    handle(PublishRequestMail{request.queue, std::move(request.messages), then, transfer});
  }
  void operator()(PeerBrowse& browse) {
    const auto then = [&peer = peer, from = from, number = browse.number,
                       session = peer.session_](BrowseSlice slice) {
      if (peer.session_ != session) return;
      if (slice.chunk) {
        std::uint64_t unreadable = 0;
        slice.messages = messages_of(*slice.chunk, unreadable);
        slice.chunk.reset();
      }
      peer.write(from, PeerSlice{number, std::move(slice)});
    };
    handle(BrowseMail{browse.queue, browse.call, then});
  }
  void operator()(PeerWholeCall& whole) { (*this)(whole.call); }
  void operator()(PeerReplyQuery& query) {
    const bool alive = peer.shard_.routes().ask(query.address, ConnectionId{}).value_or(false);
    peer.write(from,
               PeerAnswer{query.number, {.status = alive ? QueueStatus::kOk : QueueStatus::kGone}});
  }
  void operator()(SettleMail& mail) { peer.settled(mail); }
  void operator()(PeerPrefetch& mail) {
    const auto known = peer.clients_.find(mail.connection);
    if (known == peer.clients_.end() && !mail.subscribes) return;
    Client& client = peer.clients_[mail.connection];
    ChannelLimit& limit = *client.gate(mail.channel)->limit;
    limit.set(static_cast<std::int32_t>(mail.limit));
    if (limit.take_starved()) peer.resume(client);
  }
  void operator()(DeliveryCredit& credit) {
    const auto client = peer.clients_.find(credit.connection);
    if (client == peer.clients_.end()) return;
    DeliveryWindow& window = *client->second.window;
    window.received(static_cast<std::int64_t>(credit.bytes));
    if (window.take_starved()) peer.resume(client->second);
  }
  // Each node commits its own part of a transaction atomically.
  void operator()(TransactionMail& mail) {
    ShardStorage& storage = peer.shard_.storage();
    if (mail.begin) {
      peer.part_ = storage.new_transaction();
      return storage.begin_part(peer.part_);
    }
    const bool logged = storage.end_part();
    storage.commit(
        peer.part_, peer.shard_.config().durability, logged, {},
        [&peer = peer, from = from, id = mail.id, session = peer.session_](bool durable) {
          if (peer.session_ == session) peer.write(from, PeerPartEnded{id, durable});
        });
  }

  void operator()(GroupMail& mail) { peer.shard_.groups().receive(peer.node_, mail, batch); }

  void operator()(GroupPiece<std::string_view>& piece) {
    if (const Payload whole = peer.pieces_.add(from, piece))
      peer.shard_.groups().receive(peer.node_, {piece.queue, *whole}, whole);
  }
  void operator()(PeerMark& mail) {
    if (!mail.is_echo)
      return write_peer_mail(peer.batch_for(peer.overtaking_, from),
                             PeerMark{mail.mark, mail.is_of_replication, true});
    (mail.is_of_replication ? peer.lane_.window() : peer.without_credit_)
        .echo(mail.mark, peer.shard_.uptime());
    peer.mark_if_due();  // The window may have shrunk.
  }

  // Mail for clients on this node.
  void operator()(PeerAnswer& mail) {
    auto call = peer.calls_.take(mail.number);
    auto* const waiting = call ? std::get_if<QueueCaller>(&call->requester) : nullptr;
    if (!waiting) return;
    const QueueId queue = call->queue;
    if (call->has_timed_out) return peer.discard(queue, mail.answer);
    QueueCaller& caller = *waiting;
    if (!caller.connection.valid()) {
      return peer.shard_.answer(std::move(caller), queue, std::move(mail.answer));
    }
    // The answer is handled directly, because later deliveries would overtake it if it were posted.
    handle(QueueAnswerMail{caller.connection, queue, std::move(mail.answer), caller.channel});
  }
  void operator()(PeerRequestAnswer& mail) {
    answer<QueueHost::ThenPublished>(mail.number, mail.answer);
  }
  void operator()(PeerSlice& mail) { answer<BrowseThen>(mail.number, std::move(mail.slice)); }
  void operator()(PeerPartEnded& mail) {
    if (!peer.parts_.extract(mail.id)) return;
    handle(TransactionPartMail{.id = mail.id, .lost = !mail.durable});
  }
  void operator()(DeliverMail& mail) {
    const ConnectionId connection = mail.consumer.connection;
    if (peer.readers_.contains(connection)) {
      peer.owed_to_queues_.of({connection, from}) += mail.messages.bytes();
    }
    if (ShardClient* client = peer.shard_.connections().find(connection))
      return client->deliver(mail);
    peer.write(from, unseen(mail));
  }
  void operator()(ConfirmMail& mail) {
    peer.publishes_.answered(mail.first, mail.count);
    handle(mail);
  }
  void operator()(PeerRefusal& mail) { (*this)(mail.confirm); }
  void operator()(PublishCreditMail& mail) {
    const auto credit = peer.publish_credit_.find(mail.publisher);
    if (credit != peer.publish_credit_.end()) {
      credit->second -= std::min(credit->second, mail.bytes);
      if (credit->second == 0) peer.publish_credit_.erase(credit);
    }
    handle(mail);
  }
  void operator()(DeadLetterArrivedMail& mail) {
    peer.dead_letters_.erase({mail.source, mail.position, mail.by});
    handle(mail);
  }

  template <typename Kind>
  void operator()(PeerBatch<Kind>& mailed) {
    (*this)(mailed.mail);
  }
  template <typename Other>
  void operator()(Other& mail) {
    handle(std::move(mail));
  }

 private:
  void log_once(PublishMail& mail) {
    const MessageRef& first = mail.messages.front();
    const Queue* const queue = peer.shard_.queues().find(mail.queue);
    if (!first->persistent() || !queue || !queue->serves() || !queue->takes_bodies()) return;
    if (!published || &*published != &*first) {
      published = first;
      body = {};
      return;
    }
    if (body == BodyId{}) body = peer.shard_.storage().log_bodies(mail.messages);
    mail.body = body;
  }
  template <typename Then, typename Answer>
  void answer(std::uint64_t number, Answer given) {
    const auto call = peer.calls_.take(number);
    const auto* const then = call ? std::get_if<Then>(&call->requester) : nullptr;
    if (then) (*then)(std::move(given));
  }
  void handle(Mail mail) { peer.shard_.handle(mail); }
};

void Peer::receive(const PeerBatchMail& received) {
  const Payload& batch = received.batch;
  if (!connected_ || batch->size() < 2) return;
  const ShardId from = shard_of(node_, static_cast<std::uint8_t>(batch->front()));
  PeerReader reader(batch->substr(2), self_, received.shared.get());
  Receiving receiving{*this, from, batch, received.shared != nullptr};
  PeerMail mail;
  while (read_peer_mail(reader, mail)) std::visit(receiving, mail);
  if (reader.ok()) return;
  log::error(
      log::Category::kDefault,
      "cannot decode data from another node, which may run a newer version: upgrade this node");
}

const std::shared_ptr<ConsumerGate>& Peer::Client::gate(ChannelNumber channel) {
  std::shared_ptr<ConsumerGate>& gate = gates[channel];
  if (!gate) {
    gate = std::make_shared<ConsumerGate>(ConsumerGate{window, std::make_shared<ChannelLimit>()});
  }
  return gate;
}

void Peer::resume(const Client& client) {
  for (const auto& [queue, consumer] : client.consumers) {
    shard_.routes().resume(ConsumerTurn{queue, consumer});
  }
}

void Peer::settled(const SettleMail& mail) {
  const std::pair first(mail.queue, mail.first), end(mail.queue, mail.first + mail.count);
  gets_.erase(gets_.lower_bound(first), gets_.lower_bound(end));
  const auto from = limited_.lower_bound(first), to = limited_.lower_bound(end);
  const std::vector<std::pair<decltype(limited_)::key_type, Limited>> given_back(from, to);
  limited_.erase(from, to);
  for (const auto& [place, limited] : given_back) limited.limit->give_back(1);
  shard_.routes().settle(mail);
  for (const auto& [place, limited] : given_back) {
    const auto client = clients_.find(limited.connection);
    if (client != clients_.end() && limited.limit->take_starved()) resume(client->second);
  }
}

void Peer::ask(ShardId from, PeerCall call) {
  if (auto* subscribe = std::get_if<SubscribeCall>(&call.call)) {
    Client& client = clients_[subscribe->key.connection];
    client.consumers.emplace(call.queue, subscribe->key);
    subscribe->options.gate = !is_under_channel_limit(*subscribe)
                                  ? std::make_shared<ConsumerGate>(ConsumerGate{
                                        client.window, std::make_shared<ChannelLimit>()})
                                  : client.gate(subscribe->key.channel);
    used_.insert(call.queue);
  }
  if (const auto* cancel = std::get_if<CancelCall>(&call.call)) {
    const auto client = clients_.find(cancel->key.connection);
    if (client != clients_.end()) client->second.consumers.erase({call.queue, cancel->key});
    if (client != clients_.end() && client->second.consumers.empty()) clients_.erase(client);
  }
  QueueCallMail mail{call.queue, {}, std::move(call.call)};
  if (call.number != 0) {
    const auto* get = std::get_if<GetCall>(&mail.call);
    const bool is_kept = get && !get->no_ack;
    mail.caller.then = [this, from, is_kept, number = call.number, queue = call.queue,
                        session = session_](QueueAnswer given) {
      if (session != session_) return discard(queue, given);
      if (is_kept && given.delivery) gets_.emplace(queue, given.delivery->position);
      write(from, PeerAnswer{number, std::move(given)});
    };
  }
  shard_.routes().handle_call(mail);
}

// The timeout is a little longer than that of a replicated queue, whose own answer is more
// specific. Publishes wait for as long as the link is up.
std::uint64_t Peer::add_call(QueueId queue, Requester requester,
                             std::optional<ConsumerKey> subscribes) {
  constexpr std::uint64_t kPatience = 57'000;
  const bool publishes = std::holds_alternative<QueueHost::ThenPublished>(requester);
  const auto* caller = std::get_if<QueueCaller>(&requester);
  const std::uint64_t patience = caller ? caller->rest_of(kPatience, shard_.now()) : kPatience;
  const std::uint64_t deadline = publishes ? Calls::kNoDeadline : shard_.uptime() + patience;
  calls_.add(++last_number_, {queue, std::move(requester), deadline, subscribes});
  return last_number_;
}

void Peer::tick() {
  calls_.time_out([this](std::uint64_t /*number*/, const Calls::Call& call) {
    if (call.detail) shard_.routes().tell(call.queue, CancelCall{*call.detail});
    return true;
  });
}

// Undoes an answer whose caller is gone.
void Peer::discard(QueueId queue, const QueueAnswer& answer) {
  if (answer.delivery) {
    shard_.routes().settle({queue, answer.delivery->position, 1, Settlement::kReturnUnseen});
  }
  if (answer.delete_now) shard_.delete_queue(queue, {});
}

// ---- the start and the loss of a link ----

// The version may be that of a later link already, but then nothing written for this link is sent.
void Peer::connected(const PeerLinkMail& link) {
  reads_batches_ = links_.versions().has(node_, link_version::kBatches);
  reads_pieces_ = links_.versions().has(node_, link_version::kPieces);
  reads_transfers_ = links_.versions().has(node_, link_version::kTransfers);
  reads_whole_calls_ = links_.versions().has(node_, link_version::kWholeCalls);
  reads_links_ = links_.versions().has(node_, link_version::kAmqp10);
  reads_deletions_ = links_.versions().has(node_, link_version::kClosedQueues);
  connected_ = true;
  shards_ = std::max(link.shards, 1u);
  lane_.window().share_among(shard_.server().shards.size());
}

// Publishes in flight may or may not have arrived. They are nacked, and are not sent again.
void Peer::lost() {
  connected_ = false;
  ++session_;
  set_alarm({});
  limited_.clear();
  outgoing_.clear();
  overtaking_.clear();
  shared_.end_turn();
  full_.clear();
  lane_ = {};
  pieces_ = {};
  without_credit_ = {};
  owed_to_publishers_.forget_all();
  owed_to_queues_.forget_all();
  end_publishes();
  end_calls();
  readers_.clear();
  end_clients();
}

void Peer::end_publishes() {
  for (const auto& [connection, bytes] : std::exchange(publish_credit_, {})) {
    if (connection.valid()) shard_.post(shard_.id(), PublishCreditMail{connection, bytes});
  }
  for (const PublishId& id : publishes_.take()) {
    shard_.post(shard_.id(), ConfirmMail{.first = id, .accepted = false});
  }
}

void Peer::refuse(const PublishMail& mail) {
  if (mail.id.connection.valid())
    shard_.post(shard_.id(), PublishCreditMail{mail.id.connection, mail.messages.bytes()});
  if (mail.id.sequence != 0)
    shard_.post(shard_.id(), ConfirmMail{mail.id, mail.messages.size(), false});
}

void Peer::lose_part(TxId id) {
  shard_.post(shard_.id(), TransactionPartMail{.id = id, .lost = true});
}

void Peer::end_calls() {
  calls_.fail_all({.failed = true});
  for (const TxId id : std::exchange(parts_, {})) lose_part(id);
  for (const DeadLetter& letter : std::exchange(dead_letters_, {})) {
    shard_.post(letter.source.shard,
                DeadLetterArrivedMail{letter.source, letter.position, letter.to, false});
  }
}

// Cleans up as the other node would have done if its clients had closed their connections.
void Peer::end_clients() {
  for (const auto& [connection, client] : std::exchange(clients_, {})) {
    for (const auto& [queue, consumer] : client.consumers)
      shard_.routes().tell(queue, CancelCall{consumer, Outstanding::kReturned});
  }
  for (const auto& [queue, position] : std::exchange(gets_, {})) {
    shard_.routes().settle({queue, position, 1, Settlement::kRequeue});
  }
  for (const QueueId id : std::exchange(used_, {})) {
    if (Queue* queue = shard_.queues().find(id)) queue->node_lost(node_);
  }
}

}  // namespace coney
