#include "tests/bench/amqp10_client.h"

#include "protocols/amqp10/performatives.h"
#include "tests/bench/amqp10_links.h"

namespace bench {

template <typename Performative>
Performative Amqp10Client::await() {
  using enum amqp10::FrameStatus;
  amqp10::FrameRead read;
  while ((read = amqp10::read_frame(input_, kAmqp10FrameSize)).status == kNeedMore)
    socket_.receive_more(input_);
  if (read.status != kFrame) throw Failure("the broker sent a bad frame");
  frame_ = read.frame.body;
  input_.erase(0, read.size);
  const auto performative = amqp10::decode<Performative>(amqp10::Value::of(frame_));
  if (!performative) throw Failure("the broker did not send {}", Performative::kDescriptor.name);
  return *performative;
}

Amqp10Client::Amqp10Client(const Uri& uri, const ClientOptions& options)
    : socket_(connect_to(resolve(uri))) {
  socket_.set_timeout(options.timeout_seconds);
  exchange_header(amqp10::kSaslHeader);
  await<amqp10::SaslMechanisms>();
  const std::string response = '\0' + uri.user + '\0' + uri.password;
  std::string frame;
  amqp10::append_frame(frame, 0, amqp10::SaslInit{"PLAIN", response});
  socket_.send_all(frame);
  if (await<amqp10::SaslOutcome>().code != amqp10::kSaslOk)
    throw Failure("the broker refused the login of '{}'", uri.user);
  exchange_header(amqp10::kProtocolHeader);
  const std::string hostname = "vhost:" + uri.vhost;
  amqp10::Open open{"coney-bench", hostname, kAmqp10FrameSize};
  if (options.heartbeat != 0) open.idle_time_out = std::uint32_t{options.heartbeat} * 1000;
  frame.clear();
  amqp10::append_frame(frame, 0, open);
  socket_.send_all(frame);
  frame_max_ = await<amqp10::Open>().max_frame_size;
}

void Amqp10Client::exchange_header(std::string_view header) {
  socket_.send_all(header);
  while (input_.size() < header.size()) socket_.receive_more(input_);
  if (!input_.starts_with(header)) throw Failure("the broker does not speak AMQP 1.0");
  input_.erase(0, header.size());
}

Socket Amqp10Client::release(std::string_view frames, std::string& unread) {
  socket_.send_all(frames);
  socket_.set_non_blocking();
  unread = std::move(input_);
  return std::move(socket_);
}

}  // namespace bench
