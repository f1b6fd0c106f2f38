#include "tests/integration/client.h"

#include <utility>

#include "amqp/properties.h"
#include "amqp/table.h"

namespace coney::test {
namespace {

constexpr std::string_view kNoProperties("\0\0", 2);
constexpr std::size_t kWriteFrom = 64 * 1024;  // bytes that are waiting to be sent

}  // namespace

Client::Client(std::uint16_t port) : Client(std::make_unique<TcpStream>(port)) {}

Client::Client(std::unique_ptr<Stream> stream, const Login& login)
    : stream_(std::move(stream)), protocol_(login) {
  while (!protocol_.is_open()) read_some();
}

void Client::open_channel(std::uint16_t number) {
  send(number, amqp::ChannelOpen{});
  expect<amqp::ChannelOpenOk>(number);
}

// ---- queues and exchanges ----

QueueCounts Client::declare(const std::string& queue, QueueFlags flags,
                            const amqp::Table& arguments) {
  send_declare(1, queue, flags, arguments);
  return await_declared(1, queue);
}

void Client::send_declare(std::uint16_t channel, const std::string& queue, QueueFlags flags,
                          const amqp::Table& arguments) {
  std::string encoded;
  amqp::encode_table(encoded, arguments);
  send(channel, amqp::QueueDeclare{.queue = queue,
                                   .passive = flags.passive,
                                   .durable = flags.durable,
                                   .exclusive = flags.exclusive,
                                   .auto_delete = flags.auto_delete,
                                   .arguments = std::string_view(encoded).substr(4)});
}

void Client::send_bind(std::uint16_t channel, const std::string& queue, const std::string& exchange,
                       const std::string& key) {
  send(channel, amqp::QueueBind{.queue = queue, .exchange = exchange, .routing_key = key});
}

QueueCounts Client::await_declared(std::uint16_t channel, const std::string& queue) {
  const auto answer = expect<amqp::QueueDeclareOk>(channel);
  if (answer.method.queue != queue) {
    throw std::runtime_error("wanted queue " + queue + ", got " + std::string(answer.method.queue));
  }
  return {answer.method.message_count, answer.method.consumer_count};
}

void Client::await_bound(std::uint16_t channel) {
  expect<amqp::QueueBindOk>(channel);
}

template <typename Method>
bool Client::exists(const Method& passive_declare) {
  constexpr std::uint16_t kChannel = 2;
  open_channel(kChannel);
  send(kChannel, passive_declare);
  try {
    while (answers_.empty()) read_some();
  } catch (const ClosedByBroker& closed) {
    if (closed.only_channel && closed.code == 404) return false;
    throw;
  }
  answers_.clear();  // the declare-ok
  send(kChannel, amqp::ChannelClose{});
  expect<amqp::ChannelCloseOk>(kChannel);
  return true;
}

bool Client::queue_exists(const std::string& queue) {
  return exists(amqp::QueueDeclare{.queue = queue, .passive = true});
}

bool Client::exchange_exists(const std::string& exchange) {
  return exists(amqp::ExchangeDeclare{.exchange = exchange, .type = "direct", .passive = true});
}

void Client::declare_exchange(const std::string& exchange, const std::string& type, bool durable,
                              const amqp::Table& arguments) {
  const std::string encoded = client::encoded(arguments);
  send(1, amqp::ExchangeDeclare{
              .exchange = exchange, .type = type, .durable = durable, .arguments = encoded});
  expect<amqp::ExchangeDeclareOk>(1);
}

void Client::bind_exchange(const std::string& destination, const std::string& source,
                           const std::string& key) {
  send(1, amqp::ExchangeBind{.destination = destination, .source = source, .routing_key = key});
  expect<amqp::ExchangeBindOk>(1);
}

void Client::unbind(const std::string& queue, const std::string& exchange, const std::string& key) {
  send(1, amqp::QueueUnbind{.queue = queue, .exchange = exchange, .routing_key = key});
  expect<amqp::QueueUnbindOk>(1);
}

void Client::bind(const std::string& queue, const std::string& exchange, const std::string& key) {
  send(1, amqp::QueueBind{.queue = queue, .exchange = exchange, .routing_key = key});
  expect<amqp::QueueBindOk>(1);
}

void Client::delete_queue(const std::string& queue) {
  send(1, amqp::QueueDelete{.queue = queue});
  expect<amqp::QueueDeleteOk>(1);
}

void Client::purge(const std::string& queue) {
  send(1, amqp::QueuePurge{.queue = queue});
  expect<amqp::QueuePurgeOk>(1);
}

// ---- messages ----

void Client::publish(std::string_view exchange, std::string_view key, std::string_view body,
                     const amqp::PropertyList& properties) {
  begin_publish(exchange, key, body.size(), properties);
  end_publish(body);
}

void Client::begin_publish(std::string_view exchange, std::string_view key, std::size_t body_size,
                           const amqp::PropertyList& properties) {
  protocol_.begin_publish({.exchange = exchange, .routing_key = key}, properties, body_size);
}

void Client::end_publish(std::string_view body) {
  protocol_.end_publish(body);
  if (confirming_) unconfirmed_.insert(++published_);
  if (protocol_.unsent() >= kWriteFrom) write_out();
}

void Client::confirm_select() {
  send(1, amqp::ConfirmSelect{});
  expect<amqp::ConfirmSelectOk>(1);
  confirming_ = true;
}

void Client::tx_select() {
  send(1, amqp::TxSelect{});
  expect<amqp::TxSelectOk>(1);
}

void Client::tx_commit() {
  send(1, amqp::TxCommit{});
  expect<amqp::TxCommitOk>(1);
}

void Client::tx_rollback() {
  send(1, amqp::TxRollback{});
  expect<amqp::TxRollbackOk>(1);
}

void Client::recover() {
  send(1, amqp::BasicRecover{.requeue = true});
  expect<amqp::BasicRecoverOk>(1);
}

void Client::wait_for_confirms() {
  while (!unconfirmed_.empty()) read_some();
}

std::string Client::next_alarm() {
  while (alarms_.empty()) read_some();
  std::string reason = std::move(alarms_.front());
  alarms_.pop_front();
  return reason;
}

std::optional<std::string> Client::wait_for_confirms_or_alarm() {
  while (!unconfirmed_.empty() && alarms_.empty()) read_some();
  if (alarms_.empty()) return std::nullopt;
  return next_alarm();
}

void Client::qos(std::uint16_t prefetch, bool global) {
  send(1, amqp::BasicQos{.prefetch_count = prefetch, .global = global});
  expect<amqp::BasicQosOk>(1);
}

void Client::consume(const std::string& queue, const std::string& tag, bool no_ack,
                     const amqp::Table& arguments) {
  const std::string encoded = client::encoded(arguments);
  send(1, amqp::BasicConsume{
              .queue = queue, .consumer_tag = tag, .no_ack = no_ack, .arguments = encoded});
  expect<amqp::BasicConsumeOk>(1);
}

void Client::cancel(const std::string& tag) {
  send(1, amqp::BasicCancel{.consumer_tag = tag});
  expect<amqp::BasicCancelOk>(1);
}

void Client::send_cancel(const std::string& tag) {
  send(1, amqp::BasicCancel{.consumer_tag = tag});
  write_out();
}

std::string Client::next_cancelled() {
  while (cancelled_.empty()) read_some();
  std::string tag = std::move(cancelled_.front());
  cancelled_.pop_front();
  return tag;
}

Delivery Client::next_delivery() {
  while (deliveries_.empty()) read_some();
  Delivery delivery = std::move(deliveries_.front());
  deliveries_.pop_front();
  return delivery;
}

std::optional<Delivery> Client::get(const std::string& queue, bool no_ack) {
  send_get(1, queue, no_ack);
  return await_got(1);
}

void Client::send_get(std::uint16_t channel, const std::string& queue, bool no_ack) {
  send(channel, amqp::BasicGet{.queue = queue, .no_ack = no_ack});
  got_.reset();
}

std::optional<Delivery> Client::await_got(std::uint16_t channel) {
  while (!got_ && answers_.empty()) read_some();
  if (!got_) expect<amqp::BasicGetEmpty>(channel);
  return std::move(got_);
}

void Client::ack(std::uint64_t tag, bool multiple) {
  send(1, amqp::BasicAck{.delivery_tag = tag, .multiple = multiple});
}

void Client::requeue(std::uint64_t tag, bool multiple) {
  send(1, amqp::BasicNack{.delivery_tag = tag, .multiple = multiple, .requeue = true});
}

void Client::reject(std::uint64_t tag, bool requeue) {
  send(1, amqp::BasicReject{.delivery_tag = tag, .requeue = requeue});
}

void Client::flush() {
  send(1, amqp::ChannelFlow{.active = true});
  expect<amqp::ChannelFlowOk>(1);
}

void Client::send_close() {
  send(0, amqp::ConnectionClose{.reply_code = 200});
}

void Client::close() {
  send_close();
  expect<amqp::ConnectionCloseOk>(0);
  stream_.reset();
}

std::uint16_t Client::wait_for_close() {
  try {
    for (;;) read_some();
  } catch (const ClosedByBroker& closed) {
    if (closed.only_channel) throw;
    write_out();  // close-ok
    stream_.reset();
    return closed.code;
  }
}

std::uint16_t Client::wait_for_channel_close() {
  try {
    for (;;) read_some();
  } catch (const ClosedByBroker& closed) {
    if (!closed.only_channel) throw;
    return closed.code;
  }
}

// ---- frames out ----

template <typename Method>
void Client::send(std::uint16_t channel, const Method& method) {
  protocol_.send(channel, method);
}

void Client::write_out() {
  stream_->send(protocol_.output());
  protocol_.output().clear();
}

// ---- frames in ----

template <typename Method>
Client::Answer<Method> Client::expect(std::uint16_t channel) {
  while (answers_.empty()) read_some();
  auto [from, id, arguments] = std::move(answers_.front());
  answers_.pop_front();
  if (from != channel || id != Method::kMethod.id.packed()) {
    throw std::runtime_error("wanted " + std::string(Method::kMethod.name) + ", channel " +
                             std::to_string(from) + " got " +
                             client::describe_method(id, arguments));
  }
  Answer<Method> answer{std::make_unique<std::string>(std::move(arguments)), {}};
  answer.method = amqp::decode_arguments<Method>(*answer.payload).value();
  return answer;
}

// Whole frames may be left behind a close.
void Client::read_some() {
  write_out();
  if (!protocol_.take_frame(*this)) {
    char part[64 * 1024];
    const std::size_t count = stream_->read(part);
    if (count == 0) throw std::runtime_error("the broker has ended the stream");
    protocol_.receive({part, count});
  }
  while (protocol_.take_frame(*this)) {
  }
}

void Client::on_confirm(std::uint64_t tag, bool multiple, bool accepted) {
  const auto first = multiple ? unconfirmed_.begin() : unconfirmed_.find(tag);
  const auto last = unconfirmed_.upper_bound(tag);
  if (first == unconfirmed_.end() && !multiple) {
    throw std::runtime_error("confirm of " + std::to_string(tag) + ", which does not wait for one");
  }
  if (!accepted) refused_.insert(first, last);
  unconfirmed_.erase(first, last);
}

void Client::on_message(client::Message message) {
  if (message.kind == client::Message::Kind::kReturned) {
    throw std::runtime_error("a message was returned");
  }
  if (message.properties == kNoProperties) message.properties.clear();
  Delivery delivery{message.tag,
                    message.redelivered,
                    std::move(message.consumer),
                    std::move(message.body),
                    std::move(message.properties),
                    std::move(message.routing_key)};
  if (message.kind == client::Message::Kind::kGot) {
    got_ = std::move(delivery);
  } else {
    deliveries_.push_back(std::move(delivery));
  }
}

}  // namespace coney::test
