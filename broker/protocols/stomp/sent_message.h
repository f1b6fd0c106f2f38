#pragma once
// The message of a SEND frame. Headers that RabbitMQ knows become properties of AMQP 0-9-1, and the
// others become headers of the type long string. Use one object for all frames of a client, because
// it keeps its memory. Pure.

#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "broker/client/envelope.h"
#include "broker/model/message/message.h"
#include "protocols/stomp/frame_writer.h"

namespace coney {

class SentMessage {
 public:
  // `max_size` limits the encoded properties, which an AMQP client gets in one frame; 0 is no
  // limit. The other methods require that this one has succeeded, and that the frame is still
  // there.
  std::optional<stomp::Error> read(const stomp::Frame& frame, std::size_t max_size);

  const amqp::PropertyList& properties() const { return properties_; }
  bool persistent() const { return properties_.delivery_mode == 2; }
  // The text has to live as long as the frame.
  void set_reply_to(std::string_view reply_to) { properties_.reply_to = reply_to; }
  // See Envelope::is_plain; the size of the body is not considered.
  bool is_plain() const;
  MessageRef build(std::string_view exchange, std::string_view routing_key);

 private:
  std::optional<stomp::Error> take(const stomp::Header& header);
  std::optional<stomp::Error> take_other(const stomp::Header& header);
  void encode_headers();

  amqp::PropertyList properties_;
  std::vector<stomp::Header> others_;
  std::string table_;  // Of others_.
  std::string content_header_;
  std::string_view body_;
  bool has_copies_ = false;
};

}  // namespace coney
