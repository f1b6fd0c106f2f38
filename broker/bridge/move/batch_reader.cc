#include "broker/bridge/move/batch_reader.h"

#include <cassert>

#include "broker/bridge/move/fetched_message.h"
#include "protocols/amqp10/address.h"
#include "protocols/amqp10/sections.h"

namespace coney::moving {

BatchReader::BatchReader(const BridgeContext& context, const BridgePlan& plan)
    : source_(end_at(plan.move->amqp_uris, plan.vhost, context), *this),
      viewer_(end_at(plan.move->amqp_uris, plan.vhost, context,
                     std::bind_front(&BatchReader::make_viewer, this)),
              views_) {}

std::string BatchReader::address() const {
  return "/queues/" + amqp10::percent_encode(route_.queue);
}

std::unique_ptr<BridgeSession> BatchReader::make_viewer(const AmqpUri& uri) {
  const std::string name(kConnectionName);
  return std::make_unique<Amqp10Client>(
      uri, name, Amqp10Terminus{amqp10::kReceiver, address(), name, name}, views_);
}

void BatchReader::begin(const std::string& queue, Way way, std::uint16_t count) {
  assert(!is_reading() && count != 0);
  route_ = {.queue = queue,
            .consumer_tag = way == Way::kGet ? "" : "move-" + std::to_string(++batches_),
            .prefetch = count};
  way_ = way;
  count_ = count;
  delivered_ = bytes_ = views_.count = views_.bytes = 0;
  step_ = Step::kConnecting;
}

std::optional<BatchReader::Result> BatchReader::turn(Clock::time_point now) {
  const bool is_viewing = step_ >= Step::kLinking && step_ <= Step::kUnlinking;
  if (const auto lost = source_.check(now)) {
    ++epoch_;
    if (is_viewing && viewer()) viewer()->fail("closed");
    if (is_reading()) return end({.error = *lost});
  }
  if (const auto lost = viewer_.check(now); lost && is_viewing)
    return end({.error = *lost, .lacks_views = true});
  if (!is_reading()) return std::nullopt;
  for (Step next = next_step(now); next != step_; next = next_step(now)) {
    if (next == Step::kNone) return end(std::move(result_));
    step_ = next;
    step_began_ = now;
  }
  return std::nullopt;
}

BatchReader::Result BatchReader::end(Result result) {
  for (const DeliveryTag tag : std::exchange(unwanted_, {})) {
    if (source_.channel()) source_.channel()->requeue(tag);
  }
  step_ = Step::kNone;
  views_.kept.clear();
  result_ = {};
  return result;
}

BatchReader::Step BatchReader::next_step(Clock::time_point now) {
  // Messages may have expired since they were counted.
  const auto is_silent = [&](const BridgeEnd& end) {
    return now > std::max(step_began_, end.heard_at()) + std::chrono::seconds(2);
  };
  switch (step_) {
    case Step::kConnecting:
      source_.connect_if_due(now);
      if (!source_.session() || !source_.session()->is_idle()) break;
      if (way_ != Way::kWithSections) return request_messages();
      if (viewer()) viewer()->link_to(address());
      return Step::kLinking;
    case Step::kLinking:
      viewer_.connect_if_due(now);
      if (!viewer() || !viewer()->is_idle()) break;
      viewer()->consume(route_, count_);
      return Step::kViewing;
    case Step::kViewing:
      if (views_.count < count_ && !is_silent(viewer_)) break;
      viewer()->unlink();
      return Step::kUnlinking;
    case Step::kUnlinking:
      if (!viewer()->is_idle()) break;
      count_ = static_cast<std::uint16_t>(views_.kept.size());
      result_.lacks_views = count_ == 0 && views_.count != 0;
      return count_ == 0 ? Step::kNone : request_messages();
    case Step::kConsuming:
      if (delivered_ < count_ && !is_silent(source_)) break;
      source_.session()->consume(route_, 0);
      return Step::kEnding;
    case Step::kEnding:
      return source_.session()->is_idle() ? Step::kNone : step_;
    case Step::kNone:
      break;
  }
  return step_;
}

// The answer to basic.qos follows the content of the last basic.get.
BatchReader::Step BatchReader::request_messages() {
  ClientSession& source = *source_.channel();
  for (std::uint16_t n = 0; way_ == Way::kGet && n != count_; ++n)
    source.call(amqp::BasicGet{.queue = route_.queue});
  source.call(amqp::BasicQos{.prefetch_count = count_});
  if (way_ == Way::kGet) return Step::kEnding;
  source.consume(route_, count_);
  return Step::kConsuming;
}

void BatchReader::Views::on_delivery(DeliveryTag /*tag*/, bool /*redelivered*/,
                                     MessageRef message) {
  if (count++ != kept.size() || bytes > kMostBytes) return;
  amqp10::Sections sections;
  amqp10::Header header;
  MessageRef view = read_view(message->body());
  if (!view || amqp10::split_message(message->body(), sections)) return;
  const bool is_first = amqp10::decode_fields(sections.header, header) && header.first_acquirer;
  bytes += view->size();
  kept.push_back({0, !is_first, std::move(view)});
}

// Of several equal messages, the first one gets the first view.
bool BatchReader::add_view(Fetched& fetched) {
  const auto view = std::ranges::find_if(views_.kept, [&](const Fetched& each) {
    return is_view_of(*each.message, *fetched.message);
  });
  if (view == views_.kept.end()) {
    result_.lacks_views = result_.messages.empty();
    return false;
  }
  fetched = {fetched.tag, view->redelivered, with_view(*fetched.message, *view->message)};
  views_.kept.erase(view);
  return true;
}

// Behind a message that goes back, all others do so too, which keeps their order.
void BatchReader::on_delivery(DeliveryTag tag, bool redelivered, MessageRef message) {
  ClientSession& source = *source_.channel();
  if (step_ < Step::kConsuming || source.consumer_tag() != route_.consumer_tag)
    return source.requeue(tag);
  Fetched fetched{tag, redelivered, std::move(message)};
  const bool has_room = delivered_++ == result_.messages.size() && bytes_ <= kMostBytes;
  if (!has_room || (way_ == Way::kWithSections && !add_view(fetched)))
    return unwanted_.push_back(tag);
  if (way_ != Way::kWithSections)
    fetched.message = with_sections_of_headers(std::move(fetched.message));
  bytes_ += fetched.message->size();
  result_.messages.push_back(std::move(fetched));
}

void BatchReader::flush() {
  source_.flush(true);
  viewer_.flush(true);
}

void BatchReader::close() {
  end({});
  if (source_.session()) source_.session()->close();
  if (viewer()) viewer()->close();
}

}  // namespace coney::moving
