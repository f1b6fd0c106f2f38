#pragma once
// Writes the frames of a bridge's one session of AMQP 1.0, and keeps the session's two windows
// (section 2.5.6). Pure.

#include <cstdint>
#include <string>
#include <string_view>

#include "protocols/amqp10/frame.h"
#include "protocols/amqp10/performatives.h"

namespace coney {

class Amqp10Framer {
 public:
  // Link credit limits what a source sends, so this window only has to stay open.
  static constexpr std::uint32_t kIncomingWindow = 65'536;

  // `output` outlives the framer.
  explicit Amqp10Framer(std::string& output) : output_(output) {}

  // A frame that is too large for the server is not sent; see has_overflowed().
  template <amqp10::Composite Performative>
  void send(const Performative& performative) {
    const std::size_t before = output_.size();
    amqp10::append_frame(output_, 0, performative);
    if (output_.size() - before <= max_frame_size_) return;
    output_.resize(before);
    has_overflowed_ = true;
  }
  bool has_overflowed() const { return has_overflowed_; }
  // No flow is sent then, so a server that does not read cannot make the output grow.
  bool is_congested() const;

  void begin(std::uint32_t servers_max_frame_size);
  void on(const amqp10::Begin& begin);
  void on(const amqp10::Flow& flow);
  void count_incoming_transfer();
  // Adds the fields of the session to those of a link.
  void send_flow(amqp10::Flow flow);
  bool owes_flow() const { return owes_flow_; }

  bool has_window() const { return window_ != 0; }
  // The ids do not wrap around here. Their last 32 bits are sent.
  std::int64_t next_delivery_id() const { return next_delivery_id_; }
  std::int64_t take_delivery_id() { return next_delivery_id_++; }
  // Sends one frame, and removes its part from `payload`. REQUIRES: has_window()
  void send_transfer(amqp10::Transfer transfer, std::string_view& payload);

 private:
  std::string& output_;
  std::uint32_t max_frame_size_ = UINT32_MAX;
  std::uint32_t next_incoming_id_ = 0, incoming_since_flow_ = 0;
  std::uint32_t next_outgoing_id_ = 0, window_ = 0;
  std::int64_t next_delivery_id_ = 0;
  bool owes_flow_ = false, has_overflowed_ = false;
};

// What is left of a window or of credit that the server has granted when it had `seen` of the
// `sent` frames or deliveries.
inline std::uint32_t left_of_grant(std::uint32_t grant, std::uint32_t seen, std::uint32_t sent) {
  const std::int64_t left = std::int64_t{grant} - amqp10::distance(seen, sent);
  return left <= 0 ? 0 : left >= grant ? grant : static_cast<std::uint32_t>(left);
}

// A server's text as one short line of UTF-8, for the status and the log.
std::string servers_words(std::string_view text);
// ": amqp:not-found: no queue 'a'", or nothing.
std::string servers_reason(const std::optional<amqp10::Error>& error);

}  // namespace coney
