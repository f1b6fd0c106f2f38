#include "broker/protocols/stream/stream_channel.h"

#include <array>
#include <type_traits>

#include "broker/base/log/log.h"
#include "broker/shard/peer_links.h"
#include "broker/shard/server_context.h"

namespace coney::stream_protocol {
namespace {

// The commands that RabbitMQ names to a client that asks for versions.
constexpr std::array kVersionedCommands{Key::kDeclarePublisher,
                                        Key::kPublish,
                                        Key::kQuerySequence,
                                        Key::kDeletePublisher,
                                        Key::kSubscribe,
                                        Key::kCredit,
                                        Key::kStoreOffset,
                                        Key::kQueryOffset,
                                        Key::kUnsubscribe,
                                        Key::kCreate,
                                        Key::kDelete,
                                        Key::kMetadata,
                                        Key::kClose,
                                        Key::kHeartbeat,
                                        Key::kRoute,
                                        Key::kPartitions,
                                        Key::kStreamStats,
                                        Key::kCreateSuperStream,
                                        Key::kDeleteSuperStream,
                                        Key::kResolveOffset};

// The publisher of a Publish, or the subscription of a Credit.
std::uint8_t first_byte_of(const Frame& frame) {
  return amqp::Decoder(frame.fields).u8();
}

Code code_of(const ProtocolError& error) {
  switch (error.code) {
    case ReplyCode::kAccessRefused:
      return Code::kAccessRefused;
    case ReplyCode::kNotFound:
      return error.kind == ErrorKind::kNoLeader ? Code::kStreamNotAvailable
                                                : Code::kStreamDoesNotExist;
    case ReplyCode::kPreconditionFailed:
    case ReplyCode::kResourceLocked:
    case ReplyCode::kNotAllowed:
      return Code::kPreconditionFailed;
    default:
      return Code::kInternalError;
  }
}

}  // namespace

StreamChannel::StreamChannel(ClientConnection& connection, bool is_tls)
    : ClientChannel(connection, kNumber),
      readers_(scope(), subscriptions().consumers(), uses_, offsets_,
               {connection, wire_, calls_, stats(), DeliveredSections(scope().config().amqp10)}),
      queries_(scope(), wire_, offsets_, is_tls) {
  router().select_confirms();
}

// ---- the client's frames ----

bool StreamChannel::may_overtake(const Frame& frame) const {
  if (frame.key == Key::kPublish) return publishers_.has(first_byte_of(frame));
  if (frame.key == Key::kCredit) return readers_.has(first_byte_of(frame));
  return frame.key == Key::kHeartbeat || frame.key == ConsumerUpdateAnswer::kKey;
}

bool StreamChannel::has_room_for(const Frame& frame) {
  if (frame.key == Key::kPublish) return publishers_.may_publish(first_byte_of(frame));
  if (frame.key == Key::kStoreOffset && offsets_.is_full()) return false;
  return !calls_.is_full() || frame.key == Key::kCredit || frame.key == Key::kHeartbeat ||
         frame.key == Key::kClose;
}

bool StreamChannel::handle(const Frame& frame) {
  if (frame.key == Key::kPublish) [[likely]]
    return publish(frame);
  if (const auto credit = decode<Credit>(frame)) {
    readers_.add_credit(*credit);
    return true;
  }
  end_batch();
  if (const auto answer = decode<ConsumerUpdateAnswer>(frame)) {
    readers_.take(*answer);
    return true;
  }
  return decode<Heartbeat>(frame) || handle_request(frame);
}

bool StreamChannel::publish(const Frame& frame) {
  const auto publish = decode<Publish>({frame.key, 1, frame.fields});
  return publish && (frame.version == 1 || frame.version == 2) &&
         publishers_.publish(publish->publisher, publish->entries.value, frame.version);
}

void StreamChannel::end_batch() {
  publishers_.end_runs();
  confirm_later();
}

// `Reply` is the answer that takes an error's code, or void.
template <typename Reply, typename Part, typename Command>
bool StreamChannel::request(const Frame& frame, Part& part, void (Part::*method)(const Command&)) {
  request_key_ = frame.key;
  request_ = frame.fields;
  std::optional<Command> command = decode<Command>({frame.key, frame.version, request_});
  if (!command) return false;
  if constexpr (!std::is_void_v<Reply>) wire_.await_reply<Reply>(command->correlation);
  scope().authorise([this, &part, method, command = std::move(*command)] {
    begin_patience(scope());
    (part.*method)(command);
  });
  return true;
}

bool StreamChannel::handle_request(const Frame& frame) {
  switch (frame.key) {
    case Key::kDeclarePublisher:
      return request<Answer<Key::kDeclarePublisher>>(frame, publishers_, &Publishers::declare);
    case Key::kDeletePublisher:
      return request<Answer<Key::kDeletePublisher>>(frame, publishers_, &Publishers::remove);
    case Key::kSubscribe:
      return request<Answer<Key::kSubscribe>>(frame, readers_, &Readers::subscribe);
    case Key::kUnsubscribe:
      return request<Answer<Key::kUnsubscribe>>(frame, readers_, &Readers::unsubscribe);
    case Key::kStoreOffset:
      return request<void>(frame, offsets_, &StoredOffsets::store);
    case Key::kQuerySequence:
      return request<QuerySequenceAnswer>(frame, queries_, &StreamQueries::sequence);
    case Key::kQueryOffset:
      return request<QueryOffsetAnswer>(frame, queries_, &StreamQueries::offset);
    case Key::kResolveOffset:
      return request<ResolveOffsetAnswer>(frame, queries_, &StreamQueries::resolve);
    case Key::kStreamStats:
      return request<StreamStatsAnswer>(frame, queries_, &StreamQueries::statistics);
    case Key::kMetadata:
      return request<void>(frame, queries_, &StreamQueries::metadata);
    case Key::kRoute:
      return request<RouteAnswer>(frame, queries_, &StreamQueries::route);
    case Key::kPartitions:
      return request<PartitionsAnswer>(frame, queries_, &StreamQueries::partitions);
    case Key::kCreate:
      return request<Answer<Key::kCreate>>(frame, changes_, &StreamChanges::create);
    case Key::kDelete:
      return request<Answer<Key::kDelete>>(frame, changes_, &StreamChanges::remove);
    case Key::kCreateSuperStream:
      return request<Answer<Key::kCreateSuperStream>>(frame, changes_,
                                                      &StreamChanges::create_super_stream);
    case Key::kDeleteSuperStream:
      return request<Answer<Key::kDeleteSuperStream>>(frame, changes_,
                                                      &StreamChanges::remove_super_stream);
    case Key::kCommandVersions:
      return request<void>(frame, *this, &StreamChannel::exchange_versions);
    default:
      return false;
  }
}

void StreamChannel::exchange_versions(const CommandVersions& request) {
  readers_.agree_on_versions(request);
  CommandVersionsAnswer answer{request.correlation};
  for (const Key key : kVersionedCommands)
    answer.versions.push_back(
        {key, 1, key == Key::kPublish ? Publish2::kVersion : Publish::kVersion});
  wire_.send(answer);
}

// Clients ask for streams that do not exist as a matter of course, and the code tells them all.
bool StreamChannel::answers_with(const ProtocolError& error) {
  const Code code = code_of(error);
  if (request_key_ == Key::kStoreOffset) {
    refusals_.warn("an offset is not stored", reply_text(error));
  } else if (code != Code::kStreamDoesNotExist) {
    refusals_.warn("a request is refused", reply_text(error));
  } else {
    log::debug(log::Category::kConnection, "connection {}: a request is refused: {}",
               connection_.identity().title(), reply_text(error));
  }
  wire_.reply(code);
  return true;
}

// ---- from the streams ----

void StreamChannel::take_answer(const QueueAnswerMail& mail) {
  watch_.review();  // The answer may hold messages that the user may no longer read.
  calls_.take(mail);
  go_on();
}

// Consumers is still at work, so the stream's other subscriptions end later.
void StreamChannel::send_cancel(const Consumer& consumer) {
  readers_.cancelled(consumer.number);
  flush_later();
}

void StreamChannel::go_on() {
  watch_.review();
  connection_.release_input();
}

void StreamChannel::on_tick() {
  if (has_ended_) return;
  if (!versions_of(connection_.shard().server().cluster.links).all_have(link_version::kStreams))
    return connection_.force_close("a node of the cluster is too old for the stream protocol");
  if (readers_.is_overdue() && !connection_.flow().is_blocked())
    return connection_.force_close("the client has not answered a consumer update");
  calls_.tick();
  offsets_.tick();
  readers_.tick();
  watch_.tick();
  go_on();
}

void StreamChannel::report_more(std::vector<StatsEvent>& events) {
  StreamClientState state{publishers_.states(), readers_.states()};
  if (state == reported_) return;
  reported_ = state;
  events.emplace_back(StreamClientUpdate{connection_.id(), std::move(state)});
}

// The publishers stay, because their confirms may still precede the answer to a Close.
void StreamChannel::before_release() {
  if (std::exchange(has_ended_, true)) return;
  watch_.stop();
  offsets_.send_all();
  readers_.clear();
  calls_.clear();
}

}  // namespace coney::stream_protocol
