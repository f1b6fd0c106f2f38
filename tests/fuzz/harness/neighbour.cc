#include "tests/fuzz/harness/neighbour.h"

#include <array>

#include "tests/client/method_frame.h"

namespace coney::fuzz {
namespace {

using amqp::fuzz::check;

constexpr std::uint32_t kFrameMax = 4096;

template <typename... Methods>
std::string frames_on(std::uint16_t channel, const Methods&... methods) {
  std::string bytes;
  (client::append_method(bytes, channel, methods), ...);
  return bytes;
}

std::string publication(std::string_view queue, const amqp::PropertyList& properties,
                        std::string_view body) {
  std::string bytes = frames_on(1, amqp::BasicPublish{.routing_key = queue});
  std::string header;
  amqp::encode_content_header(header, body.size(), properties);
  amqp::append_frame(bytes, amqp::FrameType::kHeader, 1, header);
  amqp::append_body_frames(bytes, 1, body, kFrameMax);
  return bytes;
}

}  // namespace

std::string amqp091_opening(std::string_view vhost) {
  using namespace std::string_view_literals;
  constexpr auto kProperties =
      "\x0C"
      "capabilitiesF\0\0\0\x19\x16"
      "consumer_cancel_notifyt\x01"sv;
  return std::string(amqp::kProtocolHeader) +
         frames_on(0, amqp::ConnectionStartOk{kProperties, "PLAIN", "\0guest\0guest"sv, "en_US"},
                   amqp::ConnectionTuneOk{.channel_max = 8, .frame_max = kFrameMax},
                   amqp::ConnectionOpen{.virtual_host = vhost}) +
         frames_on(1, amqp::ChannelOpen{});
}

template <typename Method>
void Neighbour::await_method() {
  last_answer_ = {};
  while (!last_answer_.is<Method>()) {
    Peer::await_any(std::array{&peer_});
    read();
  }
}

Neighbour::Neighbour(SmallBroker& broker, std::string_view vhost)
    : peer_(broker.connect(Port::kNeighbour, kNeighbourShard)) {
  send(amqp091_opening(vhost) + frames_on(1, amqp::QueueDeclare{.queue = kNeighbourQueue}));
  await_method<amqp::QueueDeclareOk>();
}

void Neighbour::consume() {
  send(frames_on(
      1, amqp::ExchangeDeclare{.exchange = "far", .type = "fanout"},
      amqp::QueueBind{.queue = kNeighbourQueue, .exchange = "far"},
      amqp::QueueBind{.queue = kNeighbourQueue, .exchange = "amq.topic", .routing_key = "far.#"},
      amqp::BasicQos{.prefetch_count = 3},
      amqp::BasicConsume{.queue = kNeighbourQueue, .consumer_tag = "neighbour"}));
  await_method<amqp::BasicConsumeOk>();
}

// The neighbour is cancelled if the fuzzed client deletes "far".
bool Neighbour::read() {
  const bool has_news = peer_.read();
  check(!peer_.has_ended(), "the neighbour stays connected");
  if (!has_news) return false;
  stream_.take(peer_.take_news(), [this](const amqp::fuzz::Received& received) {
    if (received.is<amqp::BasicDeliver>()) return answer(received);
    check(!received.is<amqp::ChannelClose>() && !received.is<amqp::ConnectionClose>(),
          "the neighbour's channel stays open");
    if (!received.is<amqp::BasicCancel>()) last_answer_ = received;
  });
  peer_.forget_received();
  return true;
}

void Neighbour::expect_answer() {
  send(frames_on(1, amqp::BasicQos{.prefetch_count = 3}));
  await_method<amqp::BasicQosOk>();
}

void Neighbour::expect_service() {
  constexpr std::string_view kBody = "still there";
  static const std::string request =
      publication(kNeighbourQueue, {}, kBody) +
      frames_on(1, amqp::BasicGet{.queue = kNeighbourQueue, .no_ack = true});
  send(request);
  await_method<amqp::BasicGetOk>();
  check(last_answer_.body == kBody, "the neighbour gets what it has published");
}

void Neighbour::send(std::string_view bytes) {
  check(peer_.send(bytes), "the broker reads what the neighbour sends");
}

void Neighbour::answer(const amqp::fuzz::Received& delivery) {
  send(frames_on(1, amqp::BasicAck{delivery.as<amqp::BasicDeliver>().delivery_tag}));
  const auto header = amqp::decode_content_header(delivery.header);
  const auto properties = amqp::PropertyList::decode(header->properties);
  check(properties.has_value(), "the properties of a delivery decode");
  const std::optional<std::string_view> reply_to = properties->reply_to;
  if (!reply_to || !amqp::is_utf8(*reply_to)) return;
  send(publication(*reply_to, {.correlation_id = properties->correlation_id}, "reply"));
}

}  // namespace coney::fuzz
