#include "broker/protocols/amqp091/handshake.h"

#include <fmt/ranges.h>

#include <algorithm>
#include <utility>

#include "amqp/frame.h"
#include "amqp/methods.h"
#include "amqp/table.h"
#include "broker/config/config.h"
#include "broker/config/live_settings.h"
#include "broker/model/arguments/erlang_term.h"

namespace coney {
namespace {

using Next = HandshakeOutcome::Next;

// AMQP 0-9 is taken for 0-9-1, as RabbitMQ does.
constexpr std::string_view kProtocolHeader09{"AMQP\x01\x01\0\x09", 8};

HandshakeOutcome close_with(ReplyCode code, std::string text, amqp::MethodId method = {}) {
  return {Next::kCloseWithError, connection_error(code, std::move(text)), method, {}};
}

template <typename Method>
void send(std::string& out, const Method& method) {
  std::string payload;
  amqp::encode_method(payload, method);
  amqp::append_frame(out, amqp::FrameType::kMethod, 0, payload);
}

HandshakeOutcome close_undecodable(amqp::DecodeError error, const amqp::MethodInfo& method) {
  ProtocolError fault = undecodable(error, method);
  const amqp::MethodId about = fault.method;
  return {Next::kCloseWithError, std::move(fault), about, {}};
}

amqp::Table capabilities() {
  amqp::Table table;
  for (const char* name : {"publisher_confirms", "exchange_exchange_bindings", "basic.nack",
                           "consumer_cancel_notify", "connection.blocked", "consumer_priorities",
                           "authentication_failure_close", "per_consumer_qos", "direct_reply_to"}) {
    table.append(name, amqp::Value::boolean(true));
  }
  return table;
}

amqp::Table server_properties(const Config& config, std::string_view cluster_name) {
  amqp::Table table;
  table.append("capabilities", amqp::Value::table(capabilities()));
  table.append("cluster_name", amqp::Value::text(cluster_name));
  table.append("copyright", amqp::Value::text("Copyright (c) the Coney authors"));
  table.append("information",
               amqp::Value::text("Coney message broker, licensed under the Apache License 2.0"));
  table.append("platform", amqp::Value::text("Coney"));
  table.append("product", amqp::Value::text(config.server_product));
  table.append("version", amqp::Value::text(config.server_version));
  return table;
}

// What is wrong with a negotiated value, when something is; `highest` 0: no limit.
std::optional<std::string> out_of_range(std::string_view name, std::uint32_t value,
                                        std::uint32_t lowest, std::uint32_t highest) {
  auto text = [&](const char* relation, const char* bound, std::uint32_t limit) {
    return "negotiated " + std::string(name) + " = " + std::to_string(value) + " is " + relation +
           " than the " + bound + " allowed value (" + std::to_string(limit) + ")";
  };
  if (value != 0 && value < lowest) return text("lower", "minimum", lowest);
  if (highest != 0 && (value == 0 || value > highest)) return text("higher", "maximum", highest);
  return std::nullopt;
}

}  // namespace

Handshake::Handshake(Environment environment, ConnectionIdentity& identity)
    : admission_(std::move(environment.admission), identity),
      cluster_name_(std::move(environment.cluster_name)),
      go_on_(std::move(environment.go_on)),
      identity_(identity),
      frame_max_(config().initial_frame_max) {}

// RabbitMQ allows a payload of frame_max bytes, 8 more in all than the spec does.
std::uint32_t Handshake::max_payload() const {
  return frame_max_ == 0 ? UINT32_MAX : frame_max_;
}

std::string_view Handshake::state_name() const {
  switch (state_) {
    case State::kStarting:
      return "starting";
    case State::kSecuring:
      return "securing";
    case State::kTuning:
      return "tuning";
    case State::kOpening:
      return "opening";
  }
  return "";
}

HandshakeOutcome Handshake::on_protocol_header(std::string_view header, std::string& out) {
  if (header == amqp::kProtocolHeader || header == kProtocolHeader09) {
    send_start(out);
    return {};
  }
  out.append(amqp::kProtocolHeader);
  return {Next::kDrop, {}, {}, "protocol header " + erlang_binary(header) + " is not AMQP 0-9-1"};
}

HandshakeOutcome Handshake::on_method(ChannelNumber channel, std::string_view payload,
                                      std::string& out) {
  amqp::Decoder decoder(payload);
  const amqp::MethodId id{decoder.u16(), decoder.u16()};
  if (!decoder.ok()) {
    return close_with(ReplyCode::kFrameError, frame_text(1, payload) + ": unknown_frame");
  }
  if (channel != 0) {
    return close_with(ReplyCode::kUnexpectedFrame,
                      "method frame on channel " + std::to_string(channel) +
                          " in connection state " + std::string(state_name()),
                      id);
  }
  const std::string_view arguments = decoder.rest();
  const auto is = [&](State state, const amqp::MethodInfo& method) {
    return state_ == state && id == method.id;
  };
  if (is(State::kStarting, amqp::ConnectionStartOk::kMethod)) return on_start_ok(arguments, out);
  if (is(State::kSecuring, amqp::ConnectionSecureOk::kMethod)) return on_secure_ok(arguments, out);
  if (is(State::kTuning, amqp::ConnectionTuneOk::kMethod)) return on_tune_ok(arguments);
  if (is(State::kOpening, amqp::ConnectionOpen::kMethod)) return on_open(arguments, out);
  return close_with(ReplyCode::kChannelError,
                    "unexpected method in connection state " + std::string(state_name()), id);
}

// ---- start ----

void Handshake::send_start(std::string& out) const {
  std::string properties;
  amqp::encode_table(properties, server_properties(config(), cluster_name_));
  const std::string mechanisms = fmt::format("{}", fmt::join(sasl_.mechanisms(), " "));
  amqp::ConnectionStart start;
  start.version_major = 0;
  start.version_minor = 9;
  start.server_properties = std::string_view(properties).substr(4);  // without its length
  start.mechanisms = mechanisms;
  start.locales = "en_US";
  send(out, start);
}

HandshakeOutcome Handshake::on_start_ok(std::string_view arguments, std::string& out) {
  constexpr auto& kMethod = amqp::ConnectionStartOk::kMethod;
  const auto start_ok = amqp::decode_arguments<amqp::ConnectionStartOk>(arguments);
  if (!start_ok) return close_undecodable(start_ok.error(), kMethod);
  auto properties = amqp::decode_table(start_ok->client_properties);
  if (!properties) {
    return close_with(ReplyCode::kSyntaxError,
                      "client-properties: " + std::string(to_string(properties.error())),
                      kMethod.id);
  }
  take_client_properties(std::move(*properties));
  if (!sasl_.choose(start_ok->mechanism)) {
    return close_with(ReplyCode::kCommandInvalid, unknown_mechanism_text(start_ok->mechanism),
                      kMethod.id);
  }
  return authenticate(start_ok->response, kMethod.id, out);
}

// "capabilities" may be anything; what is not a table of bools counts as nothing.
void Handshake::take_client_properties(amqp::Table properties) {
  const amqp::Value* value = properties.find("capabilities");
  const amqp::Table* announced = value ? value->as_table() : nullptr;
  const auto has = [&](std::string_view name) {
    const amqp::Value* capability = announced ? announced->find(name) : nullptr;
    return capability && capability->as_bool().value_or(false);
  };
  identity_.consumer_cancel_notify = has("consumer_cancel_notify");
  identity_.authentication_failure_close = has("authentication_failure_close");
  identity_.connection_blocked = has("connection.blocked");
  identity_.nack_for_deleted_queue = has("coney.nack_for_deleted_queue");
  const amqp::Value* client_id = properties.find("client_id");
  if (client_id && client_id->as_string()) identity_.client_id = *client_id->as_string();
  identity_.client_properties = std::make_shared<const amqp::Table>(std::move(properties));
}

// ---- login ----

HandshakeOutcome Handshake::on_secure_ok(std::string_view arguments, std::string& out) {
  constexpr auto& kMethod = amqp::ConnectionSecureOk::kMethod;
  const auto secure_ok = amqp::decode_arguments<amqp::ConnectionSecureOk>(arguments);
  if (!secure_ok) return close_undecodable(secure_ok.error(), kMethod);
  return authenticate(secure_ok->response, kMethod.id, out);
}

HandshakeOutcome Handshake::authenticate(std::string_view response, amqp::MethodId method,
                                         std::string& out) {
  const auto [challenge, result] = sasl_.respond(response, later(&Handshake::end_login));
  if (result && result->kind == Admission::Kind::kMalformed)
    return close_with(ReplyCode::kSyntaxError, *result->refusal, method);
  if (challenge) {
    send(out, amqp::ConnectionSecure{*challenge});
    state_ = State::kSecuring;
  }
  return result ? end_login(*result, out) : HandshakeOutcome{};
}

Admission::Later Handshake::later(Step step) {
  return [this, step](const Admission::Result& result) {
    std::string out;
    HandshakeOutcome outcome = (this->*step)(result, out);
    const auto go_on = go_on_;  // The call may destroy the original.
    go_on(std::move(outcome), out);
  };
}

HandshakeOutcome Handshake::end_login(const Admission::Result& result, std::string& out) {
  if (result.refusal && identity_.authentication_failure_close)
    return close_with(ReplyCode::kAccessRefused, login_refused_text(sasl_.mechanism()));
  if (result.refusal) return {Next::kDrop, {}, {}, "login refused"};
  send_tune(out);
  state_ = State::kTuning;
  return {};
}

// ---- tune ----

void Handshake::send_tune(std::string& out) {
  const Config& config = this->config();
  amqp::ConnectionTune tune;
  tune.channel_max = channel_max_ = admission_.environment().live.read().channel_max;
  tune.frame_max = config.frame_max;
  tune.heartbeat = static_cast<std::uint16_t>(
      std::clamp<std::chrono::seconds::rep>(config.heartbeat.count(), 0, UINT16_MAX));
  send(out, tune);
}

HandshakeOutcome Handshake::on_tune_ok(std::string_view arguments) {
  constexpr auto& kMethod = amqp::ConnectionTuneOk::kMethod;
  const auto tune_ok = amqp::decode_arguments<amqp::ConnectionTuneOk>(arguments);
  if (!tune_ok) return close_undecodable(tune_ok.error(), kMethod);
  const Config& config = this->config();
  auto wrong = out_of_range("frame_max", tune_ok->frame_max, amqp::kFrameMinSize, config.frame_max);
  if (!wrong) wrong = out_of_range("channel_max", tune_ok->channel_max, 0, channel_max_);
  if (wrong) return close_with(ReplyCode::kNotAllowed, *wrong, kMethod.id);
  identity_.frame_max = frame_max_ = tune_ok->frame_max;
  identity_.channel_max = tune_ok->channel_max == 0 ? UINT16_MAX : tune_ok->channel_max;
  identity_.heartbeat = tune_ok->heartbeat;
  state_ = State::kOpening;
  return {};
}

// ---- open ----

HandshakeOutcome Handshake::on_open(std::string_view arguments, std::string& out) {
  constexpr auto& kMethod = amqp::ConnectionOpen::kMethod;
  const auto open = amqp::decode_arguments<amqp::ConnectionOpen>(arguments);
  if (!open) return close_undecodable(open.error(), kMethod);
  const auto result =
      admission_.enter_vhost(std::string(open->virtual_host), later(&Handshake::end_open));
  return result ? end_open(*result, out) : HandshakeOutcome{};
}

HandshakeOutcome Handshake::end_open(const Admission::Result& result, std::string& out) {
  if (result.refusal)
    return close_with(ReplyCode::kNotAllowed, *result.refusal, amqp::ConnectionOpen::kMethod.id);
  send(out, amqp::ConnectionOpenOk{});
  return {Next::kOpen, {}, {}, {}};
}

}  // namespace coney
