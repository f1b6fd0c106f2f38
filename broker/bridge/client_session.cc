#include "broker/bridge/client_session.h"

#include <strings.h>

#include <limits>

#include "amqp/properties.h"
#include "broker/model/trace/broker_event.h"

namespace coney {
namespace {

constexpr std::int64_t kUsualHeartbeat = 10;

// The lower of the server's offer and the URI's wish. For both, 0 sets no limit.
template <typename Number>
Number agreed_limit(Number offer, std::optional<std::int64_t> wish, Number usual) {
  const std::int64_t most = offer != 0 ? offer : std::numeric_limits<Number>::max();
  return static_cast<Number>(std::min(most, wish && *wish > 0 ? *wish : std::int64_t{usual}));
}

}  // namespace

std::string encoded_arguments(const amqp::Table& table) {
  std::string bytes;
  amqp::encode_table(bytes, table);
  return bytes.substr(4);
}

ClientSession::ClientSession(AmqpUri uri, std::string name, SessionListener& listener)
    : BridgeSession(std::move(uri), listener), name_(std::move(name)) {
  calls_.push_back(
      {std::string(amqp::kProtocolHeader), std::bind_front(&ClientSession::log_in, this), {}});
  send_next_call();
}

BridgeSession::Heartbeats ClientSession::heartbeats() const {
  const std::chrono::milliseconds interval = std::chrono::seconds(is_open_ ? heartbeat_ : 0);
  return {interval / 2, 2 * interval};
}

// ---- beginning and end ----

void ClientSession::log_in(std::string_view arguments) {
  const auto start = amqp::decode_arguments<amqp::ConnectionStart>(arguments);
  if (!start) return fail("cannot decode connection.start");
  const auto server = amqp::decode_table(start->server_properties);
  if (const amqp::Value* name = server ? server->find("cluster_name") : nullptr)
    cluster_name_ = *name;
  const amqp::Table capabilities = with_fields({{"consumer_cancel_notify", true},
                                                {"connection.blocked", true},
                                                {"authentication_failure_close", true},
                                                {"basic.nack", true},
                                                {"coney.nack_for_deleted_queue", true},
                                                {"publisher_confirms", true}});
  const amqp::Table properties = with_fields({{"product", "Coney"},
                                              {"version", CONEY_VERSION},
                                              {"connection_name", name_},
                                              {"capabilities", amqp::Value::table(capabilities)}});
  const bool is_direct = uri_.host.empty();
  const std::string user = !uri_.user.empty() ? uri_.user
                           : is_direct        ? std::string(kInternalUser)
                                              : "guest";
  const std::string password = uri_.password.empty() && !is_direct ? "guest" : uri_.password;
  const bool is_external = ::strcasecmp(uri_.option("auth_mechanism").c_str(), "external") == 0;
  const std::string response = is_external ? "" : '\0' + user + '\0' + password;
  call(amqp::ConnectionStartOk{encoded_arguments(properties), is_external ? "EXTERNAL" : "PLAIN",
                               response, "en_US"},
       std::bind_front(&ClientSession::tune, this));
}

void ClientSession::tune(std::string_view arguments) {
  const auto offer = amqp::decode_arguments<amqp::ConnectionTune>(arguments);
  if (!offer) return fail("cannot decode connection.tune");
  frame_max_ =
      std::max(amqp::kFrameMinSize,
               agreed_limit(offer->frame_max, uri_.number_option("frame_max"), kUsualFrame));
  const auto channel_max = agreed_limit<std::uint16_t>(
      offer->channel_max, uri_.number_option("channel_max"), UINT16_MAX);
  if (!uri_.host.empty()) {
    heartbeat_ = static_cast<std::uint16_t>(std::clamp<std::int64_t>(
        uri_.number_option("heartbeat").value_or(kUsualHeartbeat), 0, UINT16_MAX));
  }
  output_ += frame_of(amqp::ConnectionTuneOk{channel_max, frame_max_, heartbeat_});
  call(amqp::ConnectionOpen{.virtual_host = uri_.vhost});
  call(amqp::ChannelOpen{}, [this](std::string_view) { is_open_ = true; });
}

// The channel first: RabbitMQ has handled its acknowledgements when it answers that.
void ClientSession::close() {
  if (!is_open_) return fail("closed");
  call(amqp::ChannelClose{.reply_code = 200});
  call(amqp::ConnectionClose{.reply_code = 200}, [this](std::string_view) { fail("closed"); });
}

void ClientSession::on(const amqp::ChannelClose& close) {
  output_ += frame_of(amqp::ChannelCloseOk{});
  if (close.reply_code != 404 || calls_.empty() || !calls_.front().missing) {
    output_ += frame_of(amqp::ConnectionClose{.reply_code = 200});
    return fail(std::to_string(close.reply_code) + " " + std::string(close.reply_text));
  }
  calls_.front() = {frame_of(amqp::ChannelOpen{}),
                    [missing = calls_.front().missing](std::string_view) { missing(); },
                    {}};
  send_next_call();
}

void ClientSession::on(const amqp::ConnectionClose& close) {
  output_ += frame_of(amqp::ConnectionCloseOk{});
  fail(std::to_string(close.reply_code) + " " + std::string(close.reply_text));
}

void ClientSession::on(const amqp::ChannelFlow& flow) {
  is_blocked_ = !flow.active;
  output_ += frame_of(amqp::ChannelFlowOk{flow.active});
}

// ---- frames ----

void ClientSession::send_next_call() {
  if (!calls_.empty()) output_ += std::exchange(calls_.front().frame, {});
}

std::size_t ClientSession::receive(std::string_view bytes) {
  std::size_t taken = 0;
  while (error_.empty()) {
    // Servers pass on content headers as large as they came.
    const amqp::FrameRead read =
        amqp::read_frame(bytes.substr(taken), std::max(frame_max_, 8 * kUsualFrame));
    if (read.status == amqp::FrameStatus::kNeedMore) break;
    const auto type = static_cast<amqp::FrameType>(read.frame.type);
    if (read.status != amqp::FrameStatus::kFrame) {
      fail("the server does not speak AMQP 0-9-1");
    } else if (type == amqp::FrameType::kMethod) {
      take_method(read.frame.payload);
    } else if (type != amqp::FrameType::kHeartbeat) {
      take_content(read.frame);
    }
    taken += read.consumed;
  }
  return taken;
}

template <typename... Methods>
bool ClientSession::dispatch(amqp::MethodId id, std::string_view arguments) {
  const auto take = [this](const auto& method) {
    method ? this->on(*method) : fail("cannot decode a method frame");
    return true;
  };
  return ((id == Methods::kMethod.id && take(amqp::decode_arguments<Methods>(arguments))) || ...);
}

void ClientSession::take_method(std::string_view payload) {
  using namespace amqp;
  Decoder decoder(payload);
  const MethodId id{decoder.u16(), decoder.u16()};
  const std::string_view arguments = decoder.rest();
  if (dispatch<BasicDeliver, BasicAck, BasicNack, BasicReturn, BasicCancel, ConnectionBlocked,
               ConnectionUnblocked, ChannelFlow, ChannelClose, ConnectionClose>(id, arguments))
    return;
  if (calls_.empty()) return fail("the server sent an unexpected reply");
  if (id == BasicGetOk::kMethod.id) {
    const auto got = decode_arguments<BasicGetOk>(arguments);
    if (!got) return fail("cannot decode basic.get-ok");
    on(BasicDeliver{"", got->delivery_tag, got->redelivered, got->exchange, got->routing_key});
  }
  const Then then = std::move(calls_.front().then);
  calls_.pop_front();
  send_next_call();
  if (then) then(arguments);
}

// ---- messages ----

void ClientSession::consume(const BridgeRoute& route, std::uint64_t most) {
  const bool on = most != 0;
  if (std::exchange(consumes_, on) == on) return;
  if (!on) return call(amqp::BasicCancel{.consumer_tag = route.consumer_tag});
  call(amqp::BasicConsume{.queue = route.queue,
                          .consumer_tag = route.consumer_tag,
                          .no_ack = !route.acknowledges,
                          .arguments = encoded_arguments(route.consumer_arguments)});
}

void ClientSession::on(const amqp::BasicDeliver& deliver) {
  if (std::exchange(tag_, deliver.delivery_tag) != 0)
    return fail("a new delivery began before the previous message was complete");
  redelivered_ = deliver.redelivered;
  consumer_tag_ = deliver.consumer_tag;
  exchange_ = deliver.exchange;
  routing_key_ = deliver.routing_key;
}

void ClientSession::take_content(const amqp::Frame& frame) {
  const auto due = content_.active() ? amqp::FrameType::kBody : amqp::FrameType::kHeader;
  if (tag_ == 0 || frame.type != static_cast<std::uint8_t>(due))
    return fail("the server sent an unexpected frame");
  if (content_.active()) {
    if (frame.payload.size() > content_.missing())
      return fail("a message body is longer than its content header announced");
    content_.append(frame.payload);
  } else {
    const auto header = amqp::decode_content_header(frame.payload);
    if (!header || header->body_size > kLargestBridgedMessage)
      return fail("a content header is malformed or announces too large a body");
    const auto properties = amqp::PropertyList::decode(header->properties);
    content_ = MessageBuilder(exchange_, routing_key_, frame.payload, header->body_size,
                              properties && properties->delivery_mode == 2);
  }
  if (content_.missing() == 0)
    listener_.on_delivery(std::exchange(tag_, 0), redelivered_, content_.finish());
}

void ClientSession::publish(const BridgeRoute& route, const Message& message) {
  method_.clear();
  amqp::encode_method(
      method_, amqp::BasicPublish{
                   .exchange = route.exchange ? *route.exchange : message.exchange(),
                   .routing_key = route.routing_key ? *route.routing_key : message.routing_key(),
                   .mandatory = route.mandatory});
  amqp::append_frame(output_, amqp::FrameType::kMethod, 1, method_);
  amqp::append_frame(output_, amqp::FrameType::kHeader, 1, message.header());
  amqp::append_body_frames(output_, 1, message.body(), frame_max_);
}

}  // namespace coney
