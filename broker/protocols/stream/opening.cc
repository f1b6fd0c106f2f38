#include "broker/protocols/stream/opening.h"

#include <algorithm>

#include "broker/base/log/log.h"
#include "broker/client/connection_limits.h"
#include "broker/protocols/stream/stream_queries.h"
#include "broker/protocols/stream/subscription_options.h"
#include "broker/shard/peer_links.h"
#include "broker/shard/server_context.h"
#include "broker/topology/cluster_name.h"

namespace coney::stream_protocol {

Opening::Opening(ClientConnection& connection, Admission::Environment environment,
                 ConnectionIdentity& identity, Then then)
    : connection_(connection),
      identity_(identity),
      is_tls_(environment.tls_peer != nullptr),
      login_(std::move(environment), identity, wire_),
      then_(std::move(then)) {
  identity_.frame_max = connection.shard().config().stream.frame_max;
  identity_.consumer_cancel_notify = true;
}

void Opening::tell(Progress progress) const {
  const Then then = then_;  // The call may destroy the original.
  then(progress);
}

void Opening::go_to(Step step) {
  step_ = step;
  tell(Progress::kStep);
}

void Opening::refuse(std::string_view reason) {
  log::warning(log::Category::kConnection, "connection {}: {}", identity_.title(), reason);
  tell(Progress::kRefused);
}

void Opening::take(const Frame& frame) {
  if (decode<Heartbeat>(frame) || take_expected(frame)) return;
  refuse("a frame of the stream protocol's handshake is unknown, misplaced or malformed");
}

bool Opening::take_expected(const Frame& frame) {
  const auto take = [this, &frame]<typename Command>(void (Opening::*handle)(const Command&)) {
    const std::optional<Command> command = decode<Command>(frame);
    if (command) (this->*handle)(*command);
    return command.has_value();
  };
  if (step_ == Step::kProperties) return take(&Opening::take_properties);
  if (step_ == Step::kMechanisms) return take(&Opening::take_handshake);
  if (step_ == Step::kLogin) return take(&Opening::take_login);
  if (step_ == Step::kOpen || frame.key == Key::kOpen) return take(&Opening::take_open);
  const bool is_answer = frame.key == TuneAnswer::kKey;
  const auto tune = decode<Tune>({is_answer ? Key::kTune : frame.key, frame.version, frame.fields});
  if (tune) take_tune(tune->frame_max, tune->heartbeat);
  return tune.has_value();
}

void Opening::take_properties(const PeerProperties& request) {
  identity_.client_properties = std::make_shared<const amqp::Table>(table_of(request.properties));
  const Config& config = connection_.shard().config();
  const std::string cluster = cluster_name(connection_.shard().catalog(), config);
  wire_.send(PeerPropertiesAnswer{
      request.correlation,
      Code::kOk,
      {{"cluster_name", cluster},
       {"copyright", "Copyright (c) the Coney authors"},
       {"information", "Coney message broker, licensed under the Apache License 2.0"},
       {"platform", "Coney"},
       {"product", config.server_product},
       {"version", config.server_version}}});
  go_to(Step::kMechanisms);
}

void Opening::take_handshake(const SaslHandshake& request) {
  wire_.send(SaslHandshakeAnswer{request.correlation, Code::kOk, login_.mechanisms()});
  go_to(Step::kLogin);
}

void Opening::take_login(const SaslAuthenticate& request) {
  wire_.await_reply<SaslAuthenticateAnswer>(request.correlation);
  login_.take(request, [this](Code code) {
    wire_.reply(code);
    if (code == Code::kMechanismNotSupported) return refuse("the SASL mechanism is not offered");
    if (code != Code::kOk) return tell(Progress::kRefused);
    const auto heartbeat = connection_.shard().config().stream.heartbeat.count();
    wire_.send(Tune{identity_.frame_max,
                    static_cast<std::uint32_t>(std::min<std::int64_t>(heartbeat, UINT16_MAX))});
    go_to(Step::kTune);
  });
}

// As in RabbitMQ, the client decides on the heartbeat.
void Opening::take_tune(std::uint32_t frame_max, std::uint32_t heartbeat) {
  if (frame_max != 0 && (identity_.frame_max == 0 || frame_max < identity_.frame_max))
    identity_.frame_max = frame_max;
  identity_.heartbeat = static_cast<std::uint16_t>(std::min<std::uint32_t>(heartbeat, UINT16_MAX));
  go_to(Step::kOpen);
}

// Only a Close can carry a reason. Clients that read on need the empty list in front of it.
void Opening::take_open(const Open& request) {
  wire_.await_reply<OpenAnswer>(request.correlation);
  if (const auto refusal = login_.admission().check_cluster()) {
    wire_.reply(OpenAnswer{0, Code::kPreconditionFailed, Properties{}});
    wire_.send(Close{1, Code::kPreconditionFailed, *refusal});
    return refuse(*refusal);
  }
  if (request.vhost.size() > UINT8_MAX)
    return end_open({"the name of the vhost is too long", Admission::Kind::kUnknownVhost});
  const auto end = [this](const Admission::Result& result) { end_open(result); };
  if (const auto result = login_.admission().enter_vhost(std::string(request.vhost), end))
    end(*result);
}

void Opening::end_open(const Admission::Result& result) {
  if (result.refusal) {
    wire_.reply(Code::kVhostAccessFailure);
    return refuse(*result.refusal);
  }
  const StreamAddress address = advertised_address(connection_, is_tls_);
  const std::string port = std::to_string(address.port);
  wire_.reply(OpenAnswer{0, Code::kOk,
                         Properties{{"advertised_host", address.host}, {"advertised_port", port}}});
  tell(Progress::kOpen);
}

}  // namespace coney::stream_protocol
