#pragma once
// The client's side of an AMQP 1.0 connection with one session, without I/O. It keeps to the
// broker's credit and window, and answers a detach, an end and a close. Frames of other channels
// pass unread.
//
// It also checks that the broker keeps to the client's frame size, credit and window, and that the
// counts in the broker's flows are exact. A violation or a malformed frame is thrown as
// std::runtime_error.

#include <cstdint>
#include <deque>
#include <map>
#include <memory>
#include <optional>
#include <stdexcept>
#include <string>
#include <string_view>

#include "protocols/amqp10/frame.h"
#include "protocols/amqp10/outcome.h"
#include "protocols/amqp10/performatives.h"
#include "protocols/amqp10/terminus.h"
#include "tests/client/amqp10_message.h"

namespace coney::client::v10 {

struct Options {
  std::string mechanism = "PLAIN", user = "guest", password = "guest";
  std::optional<std::string> hostname{};  // "vhost:NAME" selects a vhost.
  std::uint32_t max_frame_size = 131072;
  std::optional<std::uint32_t> idle_time_out{};  // Milliseconds. The client sends no heartbeats.
  std::uint32_t window = 10000;                  // The transfers that the broker may send.
  bool reopens_window = true;                    // Otherwise only open_window() does.
  std::uint32_t first_id = 0;  // Of the client's transfers and deliveries, and its delivery counts.
  bool is_pipelined = false;   // The client does not wait for the outcome of SASL.
};

struct Link;

// A frame from the broker. Decoded views live as long as any copy of the frame.
struct Frame {
  std::uint16_t channel = 0;
  std::shared_ptr<const std::string> bytes{};
  amqp10::FrameBody body{};  // The performative of a heartbeat is 0.
  Link* link = nullptr;      // Set if the frame names a link.

  template <typename Performative>
  bool is() const {
    return body.performative == Performative::kDescriptor.number;
  }
  template <typename Performative>
  Performative as() const {
    Performative fields;
    if (!is<Performative>() || !amqp10::decode_fields(body.fields, fields))
      throw std::runtime_error("the frame is no valid " +
                               std::string(Performative::kDescriptor.name));
    return fields;
  }
  // Returns nullopt unless this is a detach, an end or a close with an error.
  std::optional<amqp10::Error> error() const;
};

// A limit that the client has sent in a flow. It counts from the start of the link or session.
struct Grant {
  std::uint64_t flow = 0;  // The client numbers its flows.
  std::int64_t limit = 0;
  bool drains = false;
};

// Only Protocol changes a link, except that its user takes the deliveries.
struct Link {
  std::string name;
  std::uint32_t handle = 0;
  bool role = amqp10::kSender;
  std::optional<Frame> attached{}, detached{};  // The broker's frames.
  bool has_sent_detach = false;

  std::uint32_t initial_count = 0;
  std::int64_t count = 0;  // The delivery count since the attach. It does not wrap around.
  std::int64_t limit = 0;  // The receiver's last flow allows the count to reach this.

  // These belong to a receiver.
  std::deque<Delivery> deliveries{};
  std::optional<Delivery> partial{};
  std::deque<Grant> grants{Grant{}};  // The broker may be acting on any of these.
  bool is_draining = false;           // The last flow asked for a drain, which has no answer yet.
  std::int64_t drained = 0;           // All the credit that drains have left unused.
  std::optional<bool> is_active{};    // The last notice `rabbitmq:active`.

  std::int64_t credit() const { return limit > count ? limit - count : 0; }
};

struct LinkOptions {
  std::uint8_t settle_mode = amqp10::kSendsUnsettled;
  Entries properties{};
  std::optional<std::string> name{};
  std::optional<std::uint64_t> max_message_size{};
};

struct SendOptions {
  bool is_settled = false;
  std::size_t piece = SIZE_MAX;  // The most bytes of the message in one transfer.
  bool is_aborted = false;       // A transfer that aborts the delivery follows all its bytes.
};

struct FlowOptions {
  bool drain = false, echo = false;
};

class Protocol {
 public:
  // The output begins with SASL, open and begin. Links may be attached at once.
  explicit Protocol(Options options = {});
  Protocol(const Protocol&) = delete;
  Protocol& operator=(const Protocol&) = delete;

  bool has_begun() const { return has_begun_; }

  // ---- to the server ----
  // The bytes that are to be sent. The caller erases those that it has sent.
  std::string& output() { return output_; }
  // Sends any frame, and does not account for it.
  template <typename Performative>
  void send_frame(const Performative& performative, std::string_view payload = {},
                  std::uint16_t channel = 0) {
    amqp10::append_frame(is_holding_ ? held_ : output_, channel, performative, payload);
  }

  // A link lives as long as the protocol, and has the lowest handle that is free.
  Link& attach_sender(const amqp10::Target& target, const LinkOptions& options = {});
  Link& attach_receiver(const amqp10::Source& source, const LinkOptions& options = {});
  // Fills in the handle and the initial delivery count.
  Link& attach(amqp10::Attach attach);
  // Attaches both links to /management, gives credit for answers, and returns sender and receiver.
  std::pair<Link*, Link*> attach_management();
  void detach(Link& link);
  void end();
  void close();

  // Returns the delivery's id. Messages wait in one line for credit and window.
  std::uint32_t send(Link& link, std::string message, const SendOptions& options = {});
  std::size_t waiting_messages() const { return waiting_.size(); }

  // The credit counts from the deliveries that have come so far.
  void grant(Link& link, std::uint32_t credit, FlowOptions options = {});
  void open_window(std::uint32_t transfers);
  std::int64_t window() const;
  std::int64_t brokers_window() const { return brokers_window_; }
  // The session's part of a flow, as it is now.
  amqp10::Flow session_flow() const;
  template <typename Outcome>
  void settle(std::uint32_t first, const Outcome& outcome, std::optional<std::uint32_t> last = {}) {
    const std::string state = amqp10::encoded(outcome);
    if (has_ended_) return;
    send_frame(amqp10::Disposition{amqp10::kReceiver, first, last, true, amqp10::Value::of(state)});
  }

  // ---- from the server ----
  void receive(std::string_view bytes);
  // Returns nullopt if no whole frame has come. The last transfer of a delivery adds that to its
  // link.
  std::optional<Frame> take_frame();

 private:
  struct Waiting {
    Link* link = nullptr;
    std::uint32_t id = 0;
    std::string message;
    SendOptions options;
    std::size_t sent = 0;
    bool has_begun = false;
  };

  Link& attach_with(bool role, const amqp10::Source& source, const amqp10::Target& target,
                    const LinkOptions& options);
  void send_waiting();
  // Returns whether that was the message's last transfer.
  bool send_transfer(Waiting& waiting);
  void send_flow(const amqp10::Flow& flow);

  bool take_header();
  void account_for(Frame& frame);
  void take_begin(const amqp10::Begin& begin);
  void take_attach(Frame& frame);
  void take_flow(Frame& frame);
  void take_senders_flow(Link& link, const amqp10::Flow& flow);
  void take_transfer(Frame& frame);
  void take_detach(Frame& frame);
  void use_window();
  Link& link_of(std::uint32_t brokers_handle);

  const Options options_;
  std::string input_, output_, held_;
  std::size_t taken_ = 0;  // Of the input.
  std::string_view awaited_header_ = amqp10::kSaslHeader;
  bool is_holding_ = false, has_begun_ = false, has_ended_ = false, has_closed_ = false;
  std::uint32_t brokers_frame_size_ = amqp10::kMinMaxFrameSize;

  std::deque<Link> links_;
  std::map<std::uint32_t, Link*> by_handle_, by_brokers_handle_;
  std::deque<Waiting> waiting_;
  std::uint32_t next_delivery_id_, next_transfer_id_;
  std::int64_t brokers_window_ = 0;

  std::uint16_t brokers_channel_ = 0;
  std::uint32_t brokers_first_id_ = 0;
  std::int64_t transfers_in_ = 0;
  std::deque<Grant> windows_;  // The broker may be acting on any of these.
  std::uint64_t flows_ = 0;
};

}  // namespace coney::client::v10
