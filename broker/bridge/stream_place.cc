#include "broker/bridge/stream_place.h"

#include <fmt/format.h>

#include <sstream>
#include <utility>

#include "broker/bridge/client_session.h"
#include "broker/model/message/message_draft.h"
#include "broker/topology/definitions/secret_parameters.h"
#include "broker/topology/parameter_component.h"
#include "persistence/file/crc32c.h"
#include "protocols/amqp10/sections.h"

namespace coney {
namespace {

constexpr std::string_view kOffsetKey = "x-stream-offset";

std::optional<std::int64_t> offset_in_payload(std::string_view payload) {
  amqp10::Sections sections;
  if (amqp10::split_message(payload, sections)) return std::nullopt;
  for (amqp10::Items entries = sections.message_annotations.items(); entries.left() != 0;) {
    const amqp10::Value key = entries.next(), value = entries.next();
    if (key.as_text() == kOffsetKey) return value.as_integer();
  }
  return std::nullopt;
}

// Only a message of carry_payload() has no header.
std::optional<std::int64_t> offset_in(const Message& message) {
  if (message.header().empty()) return offset_in_payload(message.body());
  if (!message.header().contains(kOffsetKey)) return std::nullopt;
  return header_in(property_list_of(message).headers.value_or(""), kOffsetKey).as_integer();
}

// The host is left out, because another one may lead to the same stream. A shovel that begins in
// the past does so again for a new destination.
std::uint32_t checksum_of_source(const BridgePlan& plan) {
  if (plan.kind != BridgeKind::kShovel) return 0;
  const amqp::Table arguments = plan.table("src-consumer-args");
  std::string settings =
      uris_in(plan.definition, "src-").front().vhost + encoded_arguments(arguments);
  for (const char* key : {"src-queue", "src-address"}) settings += plan.text(key).value_or("");
  if (const amqp::Value* start = arguments.find(kOffsetKey);
      start && *start != amqp::Value::text("next")) {
    for (const char* key : {"dest-queue", "dest-exchange", "dest-exchange-key", "dest-address"})
      settings += plan.text(key).value_or("") + '\0';
    for (const AmqpUri& uri : uris_in(plan.definition, "dest-"))
      settings += fmt::format(" {}:{}/{}", uri.host, uri.port, uri.vhost);
  }
  return crc32c(settings);
}

bool has_source_of_unknown_type(const BridgePlan& plan) {
  if (plan.kind != BridgeKind::kShovel) return false;
  return plan.text("src-address") ||
         (plan.text("src-queue") && !uris_in(plan.definition, "src-").front().host.empty());
}

}  // namespace

std::string StreamPlace::parameter_of(const BridgePlan& plan, const Config& config) {
  return stream_place_parameter(
      plan.vhost, plan.vhost.empty() ? plan.name + " " + config.node_name : plan.name);
}

StreamPlace::StreamPlace(const BridgePlan& plan, std::uint64_t date)
    : source_(checksum_of_source(plan)),
      stored_(plan.stream_place),
      may_be_stream_(plan.kind == BridgeKind::kShovel && !plan.text("src-exchange")) {
  const amqp::Table arguments = plan.table("src-consumer-args");
  const amqp::Value* start = arguments.find(kOffsetKey);
  is_stream_ = start || plan.local_stream != StoredQueueId{};
  std::istringstream words(stored_);
  std::uint32_t source = 0;
  std::uint64_t end = 0;
  if (Mark mark; words.ignore() >> source >> mark.date >> end >> mark.checksum >>
                     mark.has_arrived >> mark.stream &&
                 source == source_) {
    if (end != 0) mark.offset = end - 1;
    place_ = mark;
    is_stream_ = is_stream_ || mark.date == 0;
    return;
  }
  is_new_ =
      start ? *start == amqp::Value::text("next") : is_stream_ || has_source_of_unknown_type(plan);
  if (is_new_) place_ = Mark{date};
}

std::optional<amqp::Value> StreamPlace::start() const {
  if (!place_ || is_new_ || !is_stream_) return std::nullopt;
  return place_->offset      ? amqp::Value::int64(static_cast<std::int64_t>(*place_->offset))
         : place_->date == 0 ? amqp::Value::text("first")
                             : amqp::Value::timestamp(place_->date);
}

void StreamPlace::end_consumer() {
  open_.clear();
  waits_since_.reset();
  is_first_ = true;
  is_new_ = false;
}

void StreamPlace::note_no_stream() {
  may_be_stream_ = false;
  place_.reset();
}

StreamPlace::Verdict StreamPlace::take(DeliveryTag tag, const Message& message,
                                       StoredQueueId stream) {
  const bool is_first = std::exchange(is_first_, false);
  const auto offset = may_be_stream_ && tag != 0 ? offset_in(message) : std::nullopt;
  if (!offset || *offset < 0) return Verdict::kForward;
  if (!std::exchange(is_stream_, true) && place_ && !is_new_) return Verdict::kBeginsEarlier;
  const std::uint32_t checksum = crc32c(message.header()) ^ crc32c(message.body());
  const Mark mark{0,   static_cast<std::uint64_t>(*offset), checksum, false,
                  tag, static_cast<std::uint64_t>(stream)};
  if (!place_ || !place_->offset) {
    place_ = mark;
    next_store_ = {};
  } else if (is_first && mark.offset <= place_->offset) {
    const bool is_replaced =
        mark.stream != 0 && place_->stream != 0 && mark.stream != place_->stream;
    if (is_replaced || mark.offset != place_->offset || mark.checksum != place_->checksum) {
      place_ = Mark{};
      return Verdict::kIsOfOtherHistory;
    }
    if (place_->has_arrived) return Verdict::kHasArrived;
  }
  open_.push_back(mark);
  return Verdict::kForward;
}

void StreamPlace::note_arrived(DeliveryTag up_to) {
  for (; !open_.empty() && open_.front().tag <= up_to; open_.pop_front()) {
    place_ = open_.front();
    place_->has_arrived = true;
  }
}

bool StreamPlace::has_waited_in_vain(Time now) {
  constexpr std::chrono::seconds kPatience{20};
  if (!is_first_ || !place_ || !place_->offset) return false;
  waits_since_ = waits_since_.value_or(now);
  if (now < *waits_since_ + kPatience) return false;
  place_ = Mark{};
  return true;
}

std::optional<std::string> StreamPlace::take_change(Time now, bool is_last) {
  constexpr std::chrono::seconds kBetweenStores{5};
  if (!place_ || (now < next_store_ && !is_last)) return std::nullopt;
  next_store_ = now + kBetweenStores;
  std::string value = fmt::format(R"("{} {} {} {} {:d} {}")", source_, place_->date,
                                  place_->offset ? *place_->offset + 1 : 0, place_->checksum,
                                  place_->has_arrived, place_->stream);
  if (std::exchange(stored_, value) == value) return std::nullopt;
  return value;
}

}  // namespace coney
