#pragma once
// Leads a client of AMQP 1.0 from its protocol header through SASL to the open frames, and fills in
// its identity. It has no socket. Used on the connection's shard.

#include <functional>
#include <optional>
#include <string>
#include <string_view>

#include "broker/client/admission.h"
#include "broker/client/sasl_login.h"
#include "broker/protocols/amqp10/amqp10_error.h"
#include "protocols/amqp10/frame.h"
#include "protocols/amqp10/performatives.h"

namespace coney {

class Amqp10Opening {
 public:
  struct Step {
    enum class Next : std::uint8_t {
      kMore,
      kOpen,
      kClose,  // The open frames have been exchanged, so `error` can be sent.
      kDrop,   // The description of `error` is for the log.
    };
    std::string out{};  // For the client.
    Next next = Next::kMore;
    Amqp10Error error{};
  };
  struct Environment {
    Admission::Environment admission;
    std::string cluster_name;
    // Gets each step, at once or when a login backend has answered. It may destroy the opening.
    std::function<void(const Step&)> then;
  };

  Amqp10Opening(Environment environment, ConnectionIdentity& identity);

  bool awaits_header() const { return state_ == State::kSaslHeader || state_ == State::kHeader; }
  void take_header(std::string_view header);
  void take(const amqp10::Frame& frame);
  // The bytes are no frame.
  void refuse(Amqp10Error error);

  // These are known when the client's open has been read.
  std::uint32_t client_frame_size() const { return client_frame_size_; }
  std::uint32_t client_idle_time() const { return client_idle_time_; }  // Milliseconds, or 0.

 private:
  enum class State : std::uint8_t { kSaslHeader, kSaslInit, kSaslResponse, kHeader, kOpen };
  using Next = Step::Next;

  const Config& config() const { return admission_.environment().config; }
  void send_mechanisms();
  void take_init(const amqp10::SaslInit& init);
  void authenticate(std::string_view response);
  void end_login(const Admission::Result& result);
  void take_open(const amqp10::Open& open);
  void end_open(const Admission::Result& result);
  std::string open_frame(bool is_refused) const;
  void go_on(const Step& step) const;

  Admission admission_;
  const std::string cluster_name_;
  const std::function<void(const Step&)> then_;
  ConnectionIdentity& identity_;
  State state_ = State::kSaslHeader;
  SaslLogin sasl_{admission_, identity_, {.has_default_anonymous = true}};
  std::uint32_t client_frame_size_ = amqp10::kMinMaxFrameSize;
  std::uint32_t client_idle_time_ = 0;
};

}  // namespace coney
