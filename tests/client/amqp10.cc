#include "tests/client/amqp10.h"

#include <fmt/core.h>

#include <algorithm>
#include <utility>

#include "protocols/amqp10/address.h"

namespace coney::client::v10 {
namespace {

constexpr std::size_t kTransferOverhead = 64;  // The frame's header and the performative.

template <typename... Arguments>
[[noreturn]] void blame(fmt::format_string<Arguments...> format, Arguments&&... arguments) {
  throw std::runtime_error(fmt::format(format, std::forward<Arguments>(arguments)...));
}

std::uint32_t on_wire(std::uint32_t first, std::int64_t count) {
  return first + static_cast<std::uint32_t>(count);
}

// The broker takes flows in their order. If it has acted in a way that a grant does not explain, it
// has therefore taken a later one. Returns false if no grant explains the act.
template <typename Explains>
bool drop_passed(std::deque<Grant>& grants, const Explains& explains) {
  const auto found = std::ranges::find_if(grants, explains);
  if (found == grants.end()) return false;
  grants.erase(grants.begin(), found);
  return true;
}

}  // namespace

std::optional<amqp10::Error> Frame::error() const {
  if (is<amqp10::Detach>()) return as<amqp10::Detach>().error;
  if (is<amqp10::End>()) return as<amqp10::End>().error;
  return is<amqp10::Close>() ? as<amqp10::Close>().error : std::nullopt;
}

Protocol::Protocol(Options options)
    : options_(std::move(options)),
      output_(amqp10::kSaslHeader),
      next_delivery_id_(options_.first_id),
      next_transfer_id_(options_.first_id),
      windows_{{.limit = options_.window}} {
  const std::string plain = '\0' + options_.user + '\0' + options_.password;
  amqp10::SaslInit init{options_.mechanism};
  if (options_.mechanism == "PLAIN") init.initial_response = plain;
  send_frame(init);
  is_holding_ = !options_.is_pipelined;
  (is_holding_ ? held_ : output_) += amqp10::kProtocolHeader;
  send_frame(amqp10::Open{.container_id = "coney-test",
                          .hostname = options_.hostname,
                          .max_frame_size = options_.max_frame_size,
                          .idle_time_out = options_.idle_time_out});
  send_frame(amqp10::Begin{{}, options_.first_id, options_.window, UINT32_MAX});
}

// ---- links ----

Link& Protocol::attach_sender(const amqp10::Target& target, const LinkOptions& options) {
  return attach_with(amqp10::kSender, {}, target, options);
}

Link& Protocol::attach_receiver(const amqp10::Source& source, const LinkOptions& options) {
  return attach_with(amqp10::kReceiver, source, {}, options);
}

std::pair<Link*, Link*> Protocol::attach_management() {
  const amqp10::Source source{amqp10::kManagementAddress};
  const amqp10::Target target{amqp10::kManagementAddress};
  const LinkOptions options{amqp10::kSendsSettled, {{"paired", true}}, "management"};
  Link& requests = attach_with(amqp10::kSender, source, target, options);
  Link& answers = attach_with(amqp10::kReceiver, source, target, options);
  grant(answers, 1'000'000);
  return {&requests, &answers};
}

Link& Protocol::attach_with(bool role, const amqp10::Source& source, const amqp10::Target& target,
                            const LinkOptions& options) {
  const std::string name = options.name.value_or(fmt::format("link-{}", links_.size()));
  const std::string from = amqp10::encoded(source), to = amqp10::encoded(target);
  const Encoded properties = symbol_map(options.properties);
  amqp10::Attach frame{.name = name,
                       .role = role,
                       .snd_settle_mode = options.settle_mode,
                       .source = amqp10::Value::of(from),
                       .target = amqp10::Value::of(to),
                       .max_message_size = options.max_message_size};
  if (!options.properties.empty()) frame.properties = amqp10::Value::of(properties.bytes);
  return attach(std::move(frame));
}

Link& Protocol::attach(amqp10::Attach attach) {
  attach.handle = 0;
  while (by_handle_.contains(attach.handle)) ++attach.handle;
  Link& link = links_.emplace_back(Link{std::string(attach.name), attach.handle, attach.role});
  by_handle_[link.handle] = &link;
  if (link.role == amqp10::kSender)
    attach.initial_delivery_count = link.initial_count = options_.first_id;
  send_frame(attach);
  return link;
}

void Protocol::detach(Link& link) {
  if (std::exchange(link.has_sent_detach, true) || has_ended_) return;
  send_frame(amqp10::Detach{link.handle, true});
  send_waiting();
}

void Protocol::end() {
  if (!std::exchange(has_ended_, true)) send_frame(amqp10::End{});
}

void Protocol::close() {
  has_ended_ = true;
  if (!std::exchange(has_closed_, true)) send_frame(amqp10::Close{});
}

// ---- sending messages ----

std::uint32_t Protocol::send(Link& link, std::string message, const SendOptions& options) {
  waiting_.push_back({&link, next_delivery_id_, std::move(message), options});
  send_waiting();
  return next_delivery_id_++;
}

void Protocol::send_waiting() {
  while (!waiting_.empty() && !has_ended_) {
    Waiting& first = waiting_.front();
    const bool is_dropped = first.link->has_sent_detach;
    if (!is_dropped && (brokers_window_ <= 0 || (!first.has_begun && first.link->credit() == 0)))
      return;
    if (is_dropped || send_transfer(first)) waiting_.pop_front();
  }
}

bool Protocol::send_transfer(Waiting& waiting) {
  const std::string tag = std::to_string(waiting.id);
  amqp10::Transfer transfer{waiting.link->handle};
  if (!std::exchange(waiting.has_begun, true)) {
    transfer = {waiting.link->handle, waiting.id, tag, 0, waiting.options.is_settled};
    ++waiting.link->count;
  } else if (waiting.sent == waiting.message.size()) {
    transfer.aborted = true;
  }
  const std::size_t most = std::min(waiting.options.piece, brokers_frame_size_ - kTransferOverhead);
  const std::string_view piece = std::string_view(waiting.message).substr(waiting.sent, most);
  waiting.sent += piece.size();
  const bool more =
      waiting.sent != waiting.message.size() || (waiting.options.is_aborted && !transfer.aborted);
  if (more) transfer.more = true;
  send_frame(transfer, piece);
  ++next_transfer_id_;
  --brokers_window_;
  return !more;
}

// ---- the client's flows ----

std::int64_t Protocol::window() const {
  return std::max<std::int64_t>(windows_.back().limit - transfers_in_, 0);
}

amqp10::Flow Protocol::session_flow() const {
  amqp10::Flow flow{{}, static_cast<std::uint32_t>(window()), next_transfer_id_, UINT32_MAX};
  if (has_begun_) flow.next_incoming_id = on_wire(brokers_first_id_, transfers_in_);
  return flow;
}

void Protocol::send_flow(const amqp10::Flow& flow) {
  if (!has_ended_) send_frame(flow);
}

void Protocol::open_window(std::uint32_t transfers) {
  windows_.push_back({++flows_, transfers_in_ + transfers});
  send_flow(session_flow());
}

void Protocol::grant(Link& link, std::uint32_t credit, FlowOptions options) {
  if (link.has_sent_detach) return;
  link.limit = link.count + credit;
  link.is_draining = options.drain;
  link.grants.push_back({++flows_, link.limit, options.drain});
  amqp10::Flow flow = session_flow();
  flow.handle = link.handle;
  if (link.attached) flow.delivery_count = on_wire(link.initial_count, link.count);
  flow.link_credit = credit;
  if (options.drain) flow.drain = true;
  if (options.echo) flow.echo = true;
  send_flow(flow);
}

// ---- from the server ----

void Protocol::receive(std::string_view bytes) {
  input_.erase(0, std::exchange(taken_, 0)).append(bytes);
}

bool Protocol::take_header() {
  if (input_.size() - taken_ < awaited_header_.size()) return false;
  if (!std::string_view(input_).substr(taken_).starts_with(awaited_header_))
    blame("the broker has sent the wrong protocol header");
  taken_ += std::exchange(awaited_header_, {}).size();
  return true;
}

std::optional<Frame> Protocol::take_frame() {
  if (!take_header()) return std::nullopt;
  const amqp10::FrameRead read =
      amqp10::read_frame(std::string_view(input_).substr(taken_),
                         std::max(options_.max_frame_size, amqp10::kMinMaxFrameSize));
  if (read.status == amqp10::FrameStatus::kNeedMore) return std::nullopt;
  if (read.status != amqp10::FrameStatus::kFrame)
    blame("a frame of {} bytes is too large or malformed", read.size);
  taken_ += read.size;
  Frame frame{read.frame.channel, std::make_shared<const std::string>(read.frame.body)};
  if (frame.bytes->empty()) return frame;
  const std::optional<amqp10::FrameBody> body = amqp10::split_body(*frame.bytes);
  if (!body || !body->fields.is_well_formed()) blame("a frame has a malformed performative");
  frame.body = *body;
  account_for(frame);
  return frame;
}

void Protocol::account_for(Frame& frame) {
  if (frame.is<amqp10::SaslOutcome>() && frame.as<amqp10::SaslOutcome>().code == amqp10::kSaslOk) {
    awaited_header_ = amqp10::kProtocolHeader;
    output_ += std::exchange(held_, {});
    is_holding_ = false;
  }
  if (frame.is<amqp10::Open>()) brokers_frame_size_ = frame.as<amqp10::Open>().max_frame_size;
  if (frame.is<amqp10::Close>()) close();
  if (!has_begun_ && frame.is<amqp10::Begin>()) {
    brokers_channel_ = frame.channel;
    take_begin(frame.as<amqp10::Begin>());
  }
  if (frame.channel != brokers_channel_) return;
  if (frame.is<amqp10::Attach>()) take_attach(frame);
  if (frame.is<amqp10::Flow>()) take_flow(frame);
  if (frame.is<amqp10::Transfer>()) take_transfer(frame);
  if (frame.is<amqp10::Detach>()) take_detach(frame);
  if (frame.is<amqp10::End>()) end();
}

void Protocol::take_begin(const amqp10::Begin& begin) {
  has_begun_ = true;
  brokers_first_id_ = begin.next_outgoing_id;
  brokers_window_ = begin.incoming_window;
}

Link& Protocol::link_of(std::uint32_t brokers_handle) {
  const auto found = by_brokers_handle_.find(brokers_handle);
  if (found == by_brokers_handle_.end()) blame("the handle {} is not attached", brokers_handle);
  return *found->second;
}

void Protocol::take_attach(Frame& frame) {
  const auto attach = frame.as<amqp10::Attach>();
  const auto found = std::ranges::find_if(links_, [&](const Link& link) {
    return !link.attached && link.name == attach.name && link.role != attach.role;
  });
  if (found == links_.end()) blame("nobody has asked for the link '{}'", attach.name);
  if (!by_brokers_handle_.emplace(attach.handle, &*found).second)
    blame("the handle {} is in use", attach.handle);
  frame.link = &*found;
  found->attached = frame;
  if (found->role == amqp10::kReceiver)
    found->initial_count = attach.initial_delivery_count.value_or(0);
}

void Protocol::take_detach(Frame& frame) {
  const std::uint32_t handle = frame.as<amqp10::Detach>().handle;
  Link& link = link_of(handle);
  frame.link = &link;
  link.detached = frame;
  detach(link);
  by_brokers_handle_.erase(handle);
  by_handle_.erase(link.handle);
}

void Protocol::take_flow(Frame& frame) {
  const auto flow = frame.as<amqp10::Flow>();
  if (flow.next_outgoing_id != on_wire(brokers_first_id_, transfers_in_))
    blame("a flow has the next-outgoing-id {} after {} transfers from {} on", flow.next_outgoing_id,
          transfers_in_, brokers_first_id_);
  const std::uint32_t seen = flow.next_incoming_id.value_or(options_.first_id);
  brokers_window_ = std::int64_t{flow.incoming_window} - amqp10::distance(seen, next_transfer_id_);
  if (flow.handle) frame.link = &link_of(*flow.handle);
  if (Link* const link = frame.link; link && link->role == amqp10::kReceiver) {
    take_senders_flow(*link, flow);
  } else if (link && flow.link_credit) {
    const std::uint32_t counted = flow.delivery_count.value_or(link->initial_count);
    link->limit = link->count + *flow.link_credit -
                  amqp10::distance(counted, on_wire(link->initial_count, link->count));
  }
  send_waiting();
}

void Protocol::take_senders_flow(Link& link, const amqp10::Flow& flow) {
  if (const auto active = flow.properties.find("rabbitmq:active"))
    link.is_active = active->as_bool();
  if (!flow.delivery_count || !flow.link_credit) blame("a link's flow lacks its count or credit");
  const std::uint32_t ahead = *flow.delivery_count - on_wire(link.initial_count, link.count);
  // A sender may count a delivery at its first transfer or at its last one.
  const std::int64_t count = link.count + (link.partial && ahead == UINT32_MAX ? -1 : 0L + ahead);
  const bool has_drained = count > link.count;
  const auto explains = [&](const Grant& grant) {
    if (has_drained && (!grant.drains || grant.limit != count)) return false;
    return *flow.link_credit == std::max<std::int64_t>(grant.limit - count, 0);
  };
  if (!drop_passed(link.grants, explains))
    blame("a flow has the count {} and the credit {}, but {} have come and the limit is {}", count,
          *flow.link_credit, link.count, link.limit);
  while (windows_.size() > 1 && windows_[1].flow < link.grants.front().flow) windows_.pop_front();
  if (has_drained) link.drained += count - std::exchange(link.count, count);
  if (flow.drain.value_or(false) && link.credit() == 0) link.is_draining = false;
}

void Protocol::use_window() {
  if (!drop_passed(windows_, [this](const Grant& each) { return each.limit > transfers_in_; }))
    blame("transfer {} exceeds the session window", transfers_in_ + 1);
  ++transfers_in_;
  if (options_.reopens_window && window() <= options_.window / 2) open_window(options_.window);
}

void Protocol::take_transfer(Frame& frame) {
  const auto transfer = frame.as<amqp10::Transfer>();
  Link& link = link_of(transfer.handle);
  frame.link = &link;
  use_window();
  if (!link.partial) {
    if (!transfer.delivery_id || !transfer.delivery_tag) blame("a delivery lacks its id or tag");
    if (!drop_passed(link.grants, [&](const Grant& each) { return each.limit > link.count; }))
      blame("delivery {} exceeds the link's credit", link.count + 1);
    ++link.count;
    link.partial = Delivery{*transfer.delivery_id};
  }
  link.partial->is_settled |= transfer.settled.value_or(false);
  link.partial->bytes += frame.body.payload;
  ++link.partial->transfers;
  const bool is_aborted = transfer.aborted.value_or(false);
  if (transfer.more.value_or(false) && !is_aborted) return;
  if (!is_aborted) link.deliveries.push_back(std::move(*link.partial));
  link.partial.reset();
}

}  // namespace coney::client::v10
