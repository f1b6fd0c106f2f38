#pragma once
// Everything between a connection's first byte and connection.open-ok (spec 1.4, 2.2.4): protocol
// header, login, tuning, the way into a vhost. Without socket and clock: bytes and methods come in,
// frames and an outcome go out, later if a login backend has to be asked. Faults are answered with
// a proper connection.close throughout, except a refused login of a client that does not expect
// one. Used by the connection's shard.

#include <cstdint>
#include <functional>
#include <optional>
#include <string>
#include <string_view>

#include "amqp/field.h"
#include "broker/base/ids.h"
#include "broker/client/admission.h"
#include "broker/client/sasl_login.h"
#include "broker/model/auth/sasl.h"
#include "broker/topology/protocol_error.h"

namespace amqp {
struct ConnectionStartOk;
class Table;
}  // namespace amqp

namespace coney {

// What is to be done after the bytes in `out`, which are to be sent in every case.
struct HandshakeOutcome {
  enum class Next : std::uint8_t {
    kMore,            // goes on with the next method
    kOpen,            // open-ok is in `out`, the identity is complete
    kCloseWithError,  // send connection.close with `error` and `method`, wait for close-ok
    kDrop,            // log `reason`, close the socket; after a while when a login was refused
  };
  Next next = Next::kMore;
  ProtocolError error;
  amqp::MethodId method;
  std::string reason;  // of kDrop
};

class Handshake {
 public:
  struct Environment {
    Admission::Environment admission;
    std::string cluster_name;
    // While a backend is asked, the outcome is kMore and no method may come. `go_on` then gets the
    // real outcome with the bytes to send, and may destroy the handshake.
    std::function<void(HandshakeOutcome, const std::string& out)> go_on{};
  };

  // `identity` has the addresses and the name already; the rest is filled in on the way.
  Handshake(Environment environment, ConnectionIdentity& identity);

  // REQUIRES: the first 8 bytes that the client sent, once.
  HandshakeOutcome on_protocol_header(std::string_view header, std::string& out);
  // The payload of a method frame. REQUIRES: the header was taken, and every outcome was kMore.
  HandshakeOutcome on_method(ChannelNumber channel, std::string_view payload, std::string& out);

  // The largest payload of a frame that the client may send now.
  std::uint32_t max_payload() const;

 private:
  enum class State : std::uint8_t { kStarting, kSecuring, kTuning, kOpening };

  std::string_view state_name() const;
  void send_start(std::string& out) const;
  void send_tune(std::string& out);

  HandshakeOutcome on_start_ok(std::string_view arguments, std::string& out);
  HandshakeOutcome on_secure_ok(std::string_view arguments, std::string& out);
  HandshakeOutcome on_tune_ok(std::string_view arguments);
  HandshakeOutcome on_open(std::string_view arguments, std::string& out);

  void take_client_properties(amqp::Table properties);
  HandshakeOutcome authenticate(std::string_view response, amqp::MethodId method, std::string& out);
  HandshakeOutcome end_login(const Admission::Result& result, std::string& out);
  HandshakeOutcome end_open(const Admission::Result& result, std::string& out);
  using Step = HandshakeOutcome (Handshake::*)(const Admission::Result&, std::string& out);
  // Goes on with the step when a backend has answered.
  Admission::Later later(Step step);
  const Config& config() const { return admission_.environment().config; }

  Admission admission_;
  const std::string cluster_name_;
  const std::function<void(HandshakeOutcome, const std::string& out)> go_on_;
  ConnectionIdentity& identity_;
  State state_ = State::kStarting;
  SaslLogin sasl_{admission_, identity_, {}};
  std::uint32_t frame_max_;        // 0: no limit
  std::uint16_t channel_max_ = 0;  // that was offered; 0: no limit
};

}  // namespace coney
