#include "tests/bench/amqp10_links.h"

#include <algorithm>

#include "protocols/amqp10/address.h"
#include "protocols/amqp10/outcome.h"
#include "protocols/amqp10/performatives.h"
#include "protocols/amqp10/terminus.h"
#include "tests/bench/failure.h"

namespace bench {
namespace {

constexpr std::uint32_t kWideWindow = INT32_MAX;

template <typename Performative>
Performative performative_of(const amqp10::Value& fields) {
  Performative performative;
  if (!amqp10::decode_fields(fields, performative))
    throw Failure("the broker sent a malformed {}", Performative::kDescriptor.name);
  return performative;
}

template <typename Ending>
void throw_if_it_is(const amqp10::FrameBody& body) {
  if (body.performative != Ending::kDescriptor.number) return;
  const amqp10::Error error = performative_of<Ending>(body.fields).error.value_or(amqp10::Error{});
  throw Failure("{} {} {}", Ending::kDescriptor.name, error.condition,
                error.description.value_or(""));
}

// `take` returns false for a frame that it does not know.
template <typename Take>
std::size_t scan_performatives(std::string_view bytes, const Take& take) {
  for (std::size_t taken = 0;;) {
    const amqp10::FrameRead read = amqp10::read_frame(bytes.substr(taken), kAmqp10FrameSize);
    if (read.status == amqp10::FrameStatus::kNeedMore) return taken;
    if (read.status != amqp10::FrameStatus::kFrame) throw Failure("the broker sent a bad frame");
    taken += read.size;
    if (read.frame.body.empty()) continue;
    const std::optional<amqp10::FrameBody> body = amqp10::split_body(read.frame.body);
    if (!body) throw Failure("the broker sent a frame without a performative");
    if (take(*body)) continue;
    throw_if_it_is<amqp10::Detach>(*body);
    throw_if_it_is<amqp10::End>(*body);
    throw_if_it_is<amqp10::Close>(*body);
  }
}

std::string begin_frame() {
  std::string frame;
  amqp10::append_frame(
      frame, 0, amqp10::Begin{.incoming_window = kWideWindow, .outgoing_window = kWideWindow});
  return frame;
}

// A broker may settle out of order.
std::uint64_t settle_range(ConfirmWindow& window, std::uint32_t first, std::uint32_t last) {
  const std::uint64_t lowest = window.first_unconfirmed();
  const std::int64_t from = amqp10::distance(static_cast<std::uint32_t>(lowest - 1), first);
  const std::int64_t to = from + amqp10::distance(first, last);
  if (to < 0) return 0;
  if (from <= 0) return window.confirm(lowest + static_cast<std::uint64_t>(to), true);
  std::uint64_t count = 0;
  for (std::int64_t n = from; n <= to; ++n)
    count += window.confirm(lowest + static_cast<std::uint64_t>(n), false);
  return count;
}

void take_disposition(const amqp10::Disposition& disposition, ConfirmWindow& window,
                      Counters& counters) {
  const std::uint64_t count =
      settle_range(window, disposition.first, disposition.last.value_or(disposition.first));
  const amqp10::Value& state = disposition.state;
  add(state.is_described_as(amqp10::Accepted::kDescriptor)   ? counters.confirmed
      : state.is_described_as(amqp10::Released::kDescriptor) ? counters.returned
                                                             : counters.refused,
      count);
}

}  // namespace

// ---- sending ----

std::string Amqp10Sender::opening(const std::optional<std::string>& address, bool is_settled) {
  const std::string source = amqp10::encoded(amqp10::Source{});
  const std::string target = amqp10::encoded(amqp10::Target{.address = address});
  std::string frames = begin_frame();
  amqp10::append_frame(frames, 0,
                       amqp10::Attach{.name = "publisher",
                                      .role = amqp10::kSender,
                                      .snd_settle_mode = is_settled ? amqp10::kSendsSettled
                                                                    : amqp10::kSendsUnsettled,
                                      .source = amqp10::Value::of(source),
                                      .target = amqp10::Value::of(target),
                                      .initial_delivery_count = 0});
  return frames;
}

std::size_t Amqp10Sender::scan(std::string_view bytes, ConfirmWindow& window, Counters& counters) {
  return scan_performatives(bytes, [&](const amqp10::FrameBody& body) {
    switch (body.performative) {
      case amqp10::Begin::kDescriptor.number:
        session_limit_ =
            std::min(performative_of<amqp10::Begin>(body.fields).incoming_window, kWideWindow);
        return true;
      case amqp10::Flow::kDescriptor.number: {
        const auto flow = performative_of<amqp10::Flow>(body.fields);
        session_limit_ =
            flow.next_incoming_id.value_or(0) + std::min(flow.incoming_window, kWideWindow);
        if (flow.link_credit)
          link_limit_ = flow.delivery_count.value_or(0) + std::min(*flow.link_credit, kWideWindow);
        return true;
      }
      case amqp10::Disposition::kDescriptor.number:
        take_disposition(performative_of<amqp10::Disposition>(body.fields), window, counters);
        return true;
      default:
        return false;
    }
  });
}

std::int64_t Amqp10Sender::allowance(std::uint64_t sent) const {
  const auto next = static_cast<std::uint32_t>(sent);
  return std::min(amqp10::distance(next, link_limit_), amqp10::distance(next, session_limit_));
}

// ---- receiving ----

// Large ids make the codec leave four bytes for each.
Amqp10Receiver::Amqp10Receiver(const Amqp10Habits& habits) : habits_(habits) {
  const std::string accepted = amqp10::encoded(amqp10::Accepted{});
  amqp10::append_frame(
      disposition_, 0,
      amqp10::Disposition{.role = amqp10::kReceiver,
                          .first = UINT32_MAX,
                          .last = habits.ack_every > 1 ? std::optional(UINT32_MAX) : std::nullopt,
                          .settled = true,
                          .state = amqp10::Value::of(accepted)});
  constexpr std::string_view kPlace = "\xFF\xFF\xFF\xFF";
  first_at_ = disposition_.find(kPlace);
  last_at_ = disposition_.rfind(kPlace);
}

std::string Amqp10Receiver::opening(const std::vector<std::string>& queues) const {
  const std::string target = amqp10::encoded(amqp10::Target{});
  std::string frames = begin_frame();
  for (std::uint32_t handle = 0; handle != queues.size(); ++handle) {
    const std::string address = amqp10::queue_address(queues[handle]);
    const std::string source = amqp10::encoded(amqp10::Source{.address = address});
    const std::string name = std::to_string(handle);
    amqp10::append_frame(
        frames, 0,
        amqp10::Attach{.name = name,
                       .handle = handle,
                       .role = amqp10::kReceiver,
                       .snd_settle_mode =
                           habits_.ack_every == 0 ? amqp10::kSendsSettled : amqp10::kSendsUnsettled,
                       .source = amqp10::Value::of(source),
                       .target = amqp10::Value::of(target)});
  }
  return frames;
}

std::size_t Amqp10Receiver::scan(std::string_view bytes, std::string& output,
                                 std::uint64_t& delivered) {
  const std::size_t taken = scan_performatives(bytes, [&](const amqp10::FrameBody& body) {
    switch (body.performative) {
      case amqp10::Transfer::kDescriptor.number:
        delivered += take_transfer(body.fields, output) ? 1 : 0;
        return true;
      case amqp10::Begin::kDescriptor.number:
        next_incoming_id_ = performative_of<amqp10::Begin>(body.fields).next_outgoing_id;
        return true;
      case amqp10::Attach::kDescriptor.number:
        take_attach(body.fields);
        return true;
      default:
        return false;
    }
  });
  for (auto& [handle, link] : links_) {
    if (link.used >= habits_.credit - habits_.credit / 2) renew_credit(link, output);
  }
  return taken;
}

// A link without a source has been refused, and its detach follows.
void Amqp10Receiver::take_attach(const amqp10::Value& fields) {
  const auto attach = performative_of<amqp10::Attach>(fields);
  if (attach.source.is_null()) return;
  links_[attach.handle] = {static_cast<std::uint32_t>(std::stoul(std::string(attach.name))),
                           attach.initial_delivery_count.value_or(0), habits_.credit};
}

bool Amqp10Receiver::take_transfer(const amqp10::Value& fields, std::string& output) {
  const auto transfer = performative_of<amqp10::Transfer>(fields);
  ++next_incoming_id_;
  delivery_id_ = transfer.delivery_id.value_or(delivery_id_);
  if (transfer.more.value_or(false)) return false;
  const auto found = links_.find(transfer.handle);
  if (found == links_.end()) throw Failure("the broker sent a message on an unknown link");
  Link& link = found->second;
  ++link.delivery_count;
  if (++link.used > habits_.credit) throw Failure("the broker sent more than a link's credit");
  if (habits_.ack_every != 0 && ++unaccepted_ == habits_.ack_every) accept(output);
  return true;
}

void Amqp10Receiver::accept(std::string& output) {
  amqp::wire::store(&disposition_[last_at_], delivery_id_);
  amqp::wire::store(&disposition_[first_at_], delivery_id_ - (unaccepted_ - 1));
  output.append(disposition_);
  unaccepted_ = 0;
}

void Amqp10Receiver::renew_credit(Link& link, std::string& output) const {
  link.used = 0;
  amqp10::append_frame(output, 0,
                       amqp10::Flow{.next_incoming_id = next_incoming_id_,
                                    .incoming_window = kWideWindow,
                                    .outgoing_window = kWideWindow,
                                    .handle = link.handle,
                                    .delivery_count = link.delivery_count,
                                    .link_credit = habits_.credit});
}

}  // namespace bench
