#pragma once
// Writes the frames of one session, and keeps its two windows (section 2.5.6), which count transfer
// frames. Lives in its session, and is used only on the connection's shard.

#include <array>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include "broker/client/client_connection.h"
#include "broker/model/stats/session_state.h"
#include "broker/protocols/amqp10/amqp10_error.h"
#include "protocols/amqp10/frame.h"
#include "protocols/amqp10/performatives.h"

namespace coney {

// Counts a session's outgoing deliveries from 0. Its lower 32 bits are the delivery-id.
using DeliveryNumber = std::uint64_t;

// The bytes of one message.
struct TransferPayload {
  std::string_view front{}, body{}, back{};
  const MessageRef* owner = nullptr;  // Has `body`. It may be null if that is empty.

  std::size_t size() const { return front.size() + body.size() + back.size(); }
};

class SessionWire {
 public:
  // Answers the client's begin. `connection` outlives the wire.
  SessionWire(ClientConnection& connection, std::uint16_t channel, const amqp10::Begin& begin,
              std::uint32_t frame_size);

  std::uint32_t handle_max() const { return handle_max_; }
  amqp10::Error on_wire(const Amqp10Error& error) const { return error.on_wire(frame_size_); }
  void describe(SessionState& state) const;

  template <typename Performative>
  void send(const Performative& performative) {
    frame_.clear();
    amqp10::append_frame(frame_, channel_, performative);
    connection_.output().append(frame_);
    connection_.output_changed();
  }
  // Adds the fields of the session, and renews the incoming window.
  void send_flow(amqp10::Flow flow = {});
  // Takes the fields of the session. Returns the error if they are impossible.
  std::optional<Amqp10Error> take_flow(const amqp10::Flow& flow);

  // ---- the client's transfers ----
  // The client was given a window for one more transfer.
  bool expects_transfer() const { return incoming_window_ != 0; }
  // Returns false unless expects_transfer().
  bool count_transfer();
  // Opens the incoming window again if half of it is used.
  void renew_window();
  // Closes the incoming window during an alarm, or opens it again.
  void stop_transfers(bool stops);

  // ---- the broker's transfers ----
  std::uint32_t remote_window() const { return remote_incoming_window_; }
  bool can_send() const { return remote_incoming_window_ != 0 && !rest_; }
  DeliveryNumber next_delivery() const { return next_delivery_; }
  // What the window has no room for is sent by send_rest(). REQUIRES: can_send().
  void send_delivery(std::uint32_t handle, bool settled, const TransferPayload& payload);
  // The window has opened.
  void send_rest();
  bool has_rest_of(std::uint32_t handle) const { return rest_ && rest_->handle == handle; }
  // The link has ended.
  void drop_rest_of(std::uint32_t handle) {
    if (has_rest_of(handle)) rest_.reset();
  }

 private:
  // A delivery that is not written whole. No other one begins meanwhile, because some clients
  // cannot take interleaved transfers.
  struct Rest {
    std::uint32_t handle = 0;
    bool settled = false;
    std::string front{}, back{};
    std::string_view body{};
    MessageRef owner{};
    std::size_t written = 0;
  };

  std::size_t write_transfer(std::uint32_t handle, bool settled, const TransferPayload& payload,
                             std::size_t from);
  void write_part(const TransferPayload& payload, std::size_t from, std::size_t size);

  ClientConnection& connection_;
  const std::uint16_t channel_;
  const std::uint32_t frame_size_, handle_max_, full_window_;
  std::string frame_;  // scratch

  std::uint32_t next_incoming_id_;
  // The widest window that the client has been given. An alarm cannot take it back, because the
  // transfers may be on their way.
  std::uint32_t incoming_window_;
  bool is_stopped_;

  std::uint32_t next_outgoing_id_ = 0;
  std::uint32_t remote_incoming_window_, remote_outgoing_window_;
  DeliveryNumber next_delivery_ = 0;
  std::optional<Rest> rest_;
};

}  // namespace coney
