#include "tests/integration/amqp10_client.h"

#include <algorithm>
#include <array>
#include <utility>

namespace coney::test {
namespace {

std::string with_condition(std::string text, const std::optional<amqp10::Error>& error) {
  return error ? text.append(" ").append(error->condition) : text;
}

Amqp10Ended ended_by(const v10::Frame& frame) {
  if (frame.is<amqp10::SaslOutcome>()) return {"sasl", "the login is refused"};
  const char* const what = frame.is<amqp10::Detach>() ? "detach"
                           : frame.is<amqp10::End>()  ? "end"
                                                      : "close";
  const std::optional<amqp10::Error> error = frame.error();
  return {with_condition(what, error), error ? error->description.value_or("") : ""};
}

bool ends_session(const v10::Frame& frame) {
  if (frame.is<amqp10::SaslOutcome>())
    return frame.as<amqp10::SaslOutcome>().code != amqp10::kSaslOk;
  return frame.is<amqp10::Close>() || (frame.is<amqp10::End>() && frame.channel == 0);
}

bool answers_delivery(const v10::Frame& frame, std::uint32_t id) {
  if (!frame.is<amqp10::Disposition>()) return false;
  const auto disposition = frame.as<amqp10::Disposition>();
  return disposition.role == amqp10::kReceiver &&
         id - disposition.first <= disposition.last.value_or(disposition.first) - disposition.first;
}

}  // namespace

std::string ending_of(const std::function<void()>& act) {
  try {
    act();
  } catch (const Amqp10Ended& ended) {
    return ended.how;
  }
  return "nothing";
}

Amqp10Client::Amqp10Client(std::uint16_t port, v10::Options options)
    : Amqp10Client(std::make_unique<TcpStream>(port), std::move(options)) {}

Amqp10Client::Amqp10Client(std::unique_ptr<Stream> stream, v10::Options options)
    : stream_(std::move(stream)), protocol_(std::move(options)) {
  await_condition([this] { return protocol_.has_begun(); });
}

// ---- waiting ----

void Amqp10Client::write_out() {
  if (!protocol_.output().empty()) stream_->send(std::exchange(protocol_.output(), {}));
}

void Amqp10Client::read_frame() {
  std::optional<v10::Frame> frame;
  while (!(frame = protocol_.take_frame())) {
    write_out();
    std::array<char, 65536> bytes;
    const std::size_t count = stream_->read(bytes);
    if (count == 0) throw Amqp10Ended("socket", "the broker has closed the socket");
    protocol_.receive({bytes.data(), count});
  }
  if (!ending_ && ends_session(*frame)) ending_ = frame;
  if (!frame->is<amqp10::Transfer>()) kept_.push_back(std::move(*frame));
}

void Amqp10Client::await_condition(const std::function<bool()>& holds, const v10::Link* link) {
  for (; !holds(); read_frame()) {
    if (ending_) throw ended_by(*ending_);
    if (link && link->detached) throw ended_by(*link->detached);
  }
}

v10::Frame Amqp10Client::await_frame(const std::function<bool(const v10::Frame&)>& fits,
                                     const v10::Link* link) {
  await_condition([&] { return std::ranges::any_of(kept_, fits); }, link);
  const auto found = std::ranges::find_if(kept_, fits);
  taken_.push_back(*found);
  kept_.erase(found);
  return taken_.back();
}

std::string Amqp10Client::await_ending() {
  return ending_of([this] { throw ended_by(await_frame(&v10::Frame::is<amqp10::Detach>)); });
}

// The answer to an attach cannot be mistaken for another frame, as that to an echo can.
void Amqp10Client::flush() {
  detach(sender(std::nullopt));
}

// ---- links ----

v10::Link& Amqp10Client::sender(std::optional<std::string_view> address,
                                const v10::LinkOptions& options) {
  v10::Link& link = protocol_.attach_sender({address}, options);
  await_condition([&] { return link.credit() != 0; }, &link);
  return link;
}

v10::Link& Amqp10Client::receiver(const amqp10::Source& source, std::uint32_t credit,
                                  const v10::LinkOptions& options) {
  v10::Link& link = protocol_.attach_receiver(source, options);
  const auto is_accepted = [&] {
    return link.attached && !link.attached->as<amqp10::Attach>().source.is_null();
  };
  await_condition(is_accepted, &link);
  if (credit != 0) protocol_.grant(link, credit);
  return link;
}

void Amqp10Client::detach(v10::Link& link) {
  protocol_.detach(link);
  await<amqp10::Detach>(&link);
}

void Amqp10Client::close() {
  protocol_.close();
  while (std::ranges::none_of(kept_, &v10::Frame::is<amqp10::Close>)) read_frame();
}

// ---- messages ----

std::string Amqp10Client::publish(v10::Link& link, const v10::Message& message,
                                  const v10::SendOptions& options) {
  const std::uint32_t id = protocol_.send(link, message.encoded(), options);
  const auto answers = [id](const v10::Frame& frame) { return answers_delivery(frame, id); };
  await_condition([&] { return std::any_of(kept_.rbegin(), kept_.rend(), answers); }, &link);
  return await_outcome(id);
}

// A disposition may answer several deliveries, and is therefore not taken.
std::string Amqp10Client::await_outcome(std::uint32_t delivery_id) {
  const auto find = [&] {
    return std::find_if(kept_.rbegin(), kept_.rend(), [&](const v10::Frame& frame) {
      return answers_delivery(frame, delivery_id);
    });
  };
  await_condition([&] { return find() != kept_.rend(); });
  const amqp10::Value state = find()->as<amqp10::Disposition>().state;
  if (const auto rejected = amqp10::decode<amqp10::Rejected>(state))
    return with_condition("rejected", rejected->error);
  if (amqp10::decode<amqp10::Released>(state)) return "released";
  return amqp10::decode<amqp10::Accepted>(state) ? "accepted" : "another state";
}

v10::Delivery Amqp10Client::take(v10::Link& link) {
  await_condition([&] { return !link.deliveries.empty(); }, &link);
  v10::Delivery delivery = std::move(link.deliveries.front());
  link.deliveries.pop_front();
  return delivery;
}

amqp10::Flow Amqp10Client::echo(v10::Link& link, std::uint32_t credit) {
  std::erase_if(kept_, [&](const v10::Frame& frame) {
    return frame.link == &link && frame.is<amqp10::Flow>();
  });
  protocol_.grant(link, credit, {.echo = true});
  return await<amqp10::Flow>(&link);
}

amqp10::Flow Amqp10Client::drain(v10::Link& link, std::uint32_t credit) {
  protocol_.grant(link, credit, {.drain = true});
  await_condition([&] { return !link.is_draining; }, &link);
  taken_.push_back(kept_.back());
  kept_.pop_back();
  return taken_.back().as<amqp10::Flow>();
}

v10::Delivery Amqp10Client::manage(std::string_view method, std::string_view path,
                                   const v10::Entries& fields) {
  if (!management_.first) management_ = protocol_.attach_management();
  protocol_.send(*management_.first, v10::management_request(method, path, fields).encoded(),
                 {.is_settled = true});
  return take(*management_.second);
}

}  // namespace coney::test
