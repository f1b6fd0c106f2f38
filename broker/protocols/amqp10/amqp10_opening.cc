#include "broker/protocols/amqp10/amqp10_opening.h"

#include <fmt/format.h>

#include <algorithm>

#include "broker/config/config.h"
#include "broker/model/amqp10_message/message_fields.h"

namespace coney {
namespace {

namespace condition = amqp10::condition;

// Heartbeats follow the shard's tick, which allows no shorter time. RabbitMQ has the same limit.
constexpr std::uint32_t kShortestIdleTime = 1000;
// For frame_max = 0. A frame is read whole before it is handled.
constexpr std::uint32_t kLargestFrame = 16 << 20;

template <typename Performative>
std::string frame_of(const Performative& performative) {
  std::string out;
  amqp10::append_frame(out, 0, performative);
  return out;
}

template <typename Performative>
std::optional<Performative> performative_in(const amqp10::Frame& frame, std::uint8_t type) {
  if (frame.type != type) return std::nullopt;
  return amqp10::decode<Performative>(amqp10::Value::of(frame.body));
}

// Entries that a table cannot hold are left out.
amqp::Table table_of_properties(const amqp10::Value& map) {
  amqp::Table table;
  if (map.type() != amqp10::Type::kMap) return table;
  for (amqp10::Items entries = map.items(); entries.left() != 0;) {
    const std::optional<std::string_view> key = entries.next().as_text();
    std::optional<amqp::Value> value = to_amqp091(entries.next());
    if (key && key->size() <= UINT8_MAX && value)
      table.append(std::string(*key), std::move(*value));
  }
  return table;
}

// That client says nothing of itself, so this is also true of a recent Proton with its defaults.
bool may_be_rabbitmq_python_client(const amqp10::Open& open) {
  return open.properties.is_null() && open.max_frame_size == 32768 && open.channel_max == 32767;
}

bool is_rabbitmq_java_client(const amqp::Table& properties) {
  const auto says = [&properties](std::string_view key, std::string_view wanted) {
    const amqp::Value* value = properties.find(key);
    const std::string* text = value ? value->as_string() : nullptr;
    return text && *text == wanted;
  };
  return says("product", "RabbitMQ") && says("platform", "Java");
}

}  // namespace

Amqp10Opening::Amqp10Opening(Environment environment, ConnectionIdentity& identity)
    : admission_(std::move(environment.admission), identity),
      cluster_name_(std::move(environment.cluster_name)),
      then_(std::move(environment.then)),
      identity_(identity) {}

void Amqp10Opening::go_on(const Step& step) const {
  const auto then = then_;  // The call may destroy the original.
  then(step);
}

void Amqp10Opening::take_header(std::string_view header) {
  const bool is_first = state_ == State::kSaslHeader;
  const std::string wanted(is_first ? amqp10::kSaslHeader : amqp10::kProtocolHeader);
  if (header != wanted) {
    const char* reason = is_first ? "the client speaks AMQP 1.0 without SASL, which is required"
                                  : "the protocol header after SASL is not that of AMQP 1.0";
    return go_on({wanted, Next::kDrop, {{}, reason}});
  }
  if (is_first) return send_mechanisms();
  state_ = State::kOpen;
  go_on({wanted});
}

void Amqp10Opening::take(const amqp10::Frame& frame) {
  if (frame.body.empty()) return;
  if (state_ == State::kSaslInit) {
    if (const auto init = performative_in<amqp10::SaslInit>(frame, amqp10::kSaslFrame))
      return take_init(*init);
  } else if (state_ == State::kSaslResponse) {
    if (const auto answer = performative_in<amqp10::SaslResponse>(frame, amqp10::kSaslFrame))
      return authenticate(answer->response);
  } else if (const auto open = performative_in<amqp10::Open>(frame, amqp10::kAmqpFrame)) {
    return take_open(*open);
  }
  refuse({condition::kDecodeError, state_ == State::kOpen ? "the first frame is no valid open"
                                                          : "a frame of SASL is malformed"});
}

void Amqp10Opening::refuse(Amqp10Error error) {
  if (state_ == State::kOpen) return go_on({open_frame(true), Next::kClose, std::move(error)});
  go_on({frame_of(amqp10::SaslOutcome{amqp10::kSaslRefused}), Next::kDrop, std::move(error)});
}

// ---- SASL ----

void Amqp10Opening::send_mechanisms() {
  const auto offered = sasl_.mechanisms();
  const amqp10::Symbols names(offered.begin(), offered.end());
  state_ = State::kSaslInit;
  go_on({std::string(amqp10::kSaslHeader) + frame_of(amqp10::SaslMechanisms{names})});
}

void Amqp10Opening::take_init(const amqp10::SaslInit& init) {
  if (!sasl_.choose(init.mechanism))
    return refuse(
        {{}, "the SASL mechanism " + quoted_in_error(init.mechanism) + " is not offered"});
  if (init.initial_response || sasl_.mechanism() != SaslMechanism::kPlain)
    return authenticate(init.initial_response.value_or(""));
  state_ = State::kSaslResponse;  // RFC 4422 has the server ask for the response then.
  go_on({frame_of(amqp10::SaslChallenge{})});
}

void Amqp10Opening::authenticate(std::string_view response) {
  const auto [challenge, result] =
      sasl_.respond(response, std::bind_front(&Amqp10Opening::end_login, this));
  if (result) return end_login(*result);
  if (!challenge) return;
  state_ = State::kSaslResponse;
  go_on({frame_of(amqp10::SaslChallenge{*challenge})});
}

void Amqp10Opening::end_login(const Admission::Result& result) {
  if (result.refusal) return refuse({{}, "login refused"});
  state_ = State::kHeader;
  go_on({frame_of(amqp10::SaslOutcome{amqp10::kSaslOk})});
}

// ---- open ----

void Amqp10Opening::take_open(const amqp10::Open& open) {
  constexpr std::string_view kVhostPrefix = "vhost:";
  const Config& config = this->config();
  client_frame_size_ = std::max(open.max_frame_size, amqp10::kMinMaxFrameSize);
  client_idle_time_ = open.idle_time_out.value_or(0);
  identity_.container_id = open.container_id;
  identity_.client_properties =
      std::make_shared<const amqp::Table>(table_of_properties(open.properties));
  identity_.consumer_cancel_notify = true;
  identity_.nack_for_deleted_queue = true;
  identity_.frame_max = config.frame_max == 0 ? kLargestFrame : config.frame_max;
  identity_.channel_max = static_cast<std::uint16_t>(
      std::min<std::uint32_t>(open.channel_max, config.amqp10.session_max - 1));
  identity_.heartbeat = static_cast<std::uint16_t>(
      std::clamp<std::chrono::seconds::rep>(config.heartbeat.count(), 0, UINT16_MAX));
  if (open.max_frame_size < amqp10::kMinMaxFrameSize) {
    return refuse({condition::kFrameSizeTooSmall,
                   fmt::format("max-frame-size {} is below the minimum of {}", open.max_frame_size,
                               amqp10::kMinMaxFrameSize)});
  }
  if (client_idle_time_ != 0 && client_idle_time_ < kShortestIdleTime) {
    return refuse(
        {condition::kNotAllowed, fmt::format("idle-time-out {} ms is below the minimum of {} ms",
                                             client_idle_time_, kShortestIdleTime)});
  }
  if (auto refusal = admission_.check_cluster())
    return refuse({condition::kNotAllowed, std::move(*refusal)});
  const std::string_view host = open.hostname.value_or("");
  if (!amqp::is_utf8(host) || !amqp::is_utf8(open.container_id))
    return refuse({condition::kDecodeError, "hostname and container-id have to be UTF-8"});
  const std::string vhost = host.starts_with(kVhostPrefix)
                                ? std::string(host.substr(kVhostPrefix.size()))
                                : config.defaults.vhost;
  const auto end = [this,
                    drops = may_be_rabbitmq_python_client(open)](const Admission::Result& result) {
    // After a close frame, RabbitMQ's Python client would connect again without end.
    if (result.refusal && drops) return go_on({{}, Next::kDrop, {{}, *result.refusal}});
    end_open(result);
  };
  if (const auto result = admission_.enter_vhost(vhost, end)) end(*result);
}

void Amqp10Opening::end_open(const Admission::Result& result) {
  if (!result.refusal) return go_on({open_frame(false), Next::kOpen});
  if (result.kind == Admission::Kind::kConnectionLimit)
    return refuse({condition::kResourceLimitExceeded, *result.refusal});
  // RabbitMQ drops the socket. Its Java client then throws AmqpConnectionException and goes on
  // recovering, but would give up after unauthorized-access.
  const bool recovers = is_rabbitmq_java_client(*identity_.client_properties);
  refuse({recovers ? condition::kNotAllowed : condition::kUnauthorizedAccess, *result.refusal});
}

// A close frame can only follow an open frame. Qpid JMS waits for it if the property says so.
std::string Amqp10Opening::open_frame(bool is_refused) const {
  const Config& config = this->config();
  std::string properties;
  amqp10::Writer to(properties);
  const auto add = [&to](std::string_view key, std::string_view text) {
    to.symbol(key);
    to.string(text);
  };
  const amqp10::Writer::Mark map = to.begin();
  add("node", config.node_name);
  add("cluster_name", cluster_name_);
  add("platform", "Coney");
  add("product", config.server_product);
  add("version", config.server_version);
  if (is_refused) {
    to.symbol("amqp:connection-establishment-failed");
    to.boolean(true);
  }
  to.end_map(map);
  // The specification advises to announce half of the real time-out.
  const std::uint32_t idle_time = identity_.heartbeat * 500U;
  amqp10::Open open{.container_id = cluster_name_,
                    .max_frame_size = std::max(identity_.frame_max, amqp10::kMinMaxFrameSize),
                    .channel_max = identity_.channel_max,
                    .idle_time_out = idle_time == 0 ? std::nullopt : std::optional(idle_time),
                    .offered_capabilities = {"LINK_PAIR_V1_0", "ANONYMOUS-RELAY"},
                    .properties = amqp10::Value::of(properties)};
  if (admission_.environment().versions.all_have(link_version::kDeliveryRules))
    open.offered_capabilities.push_back("DELAYED_DELIVERY");
  return frame_of(open);
}

}  // namespace coney
