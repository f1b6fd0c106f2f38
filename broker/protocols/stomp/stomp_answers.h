#pragma once
// Sends the RECEIPT and ERROR frames of one STOMP connection in the order of the client's frames. A
// receipt for messages waits for their confirms, and later answers wait behind it. Lives in its
// StompChannel, and is used only on the connection's shard.

#include <deque>
#include <optional>
#include <set>
#include <string>
#include <string_view>

#include "broker/client/client_connection.h"
#include "broker/config/protocol_config.h"
#include "protocols/stomp/frame_writer.h"

namespace coney {

// Returns a frame, or its end, without the line feed after the NUL if that is switched off.
inline std::string_view as_configured(std::string_view frame, const StompConfig& config) {
  if (!config.has_trailing_line_feed && frame.ends_with(stomp::kFrameEnd)) frame.remove_suffix(1);
  return frame;
}

class StompAnswers {
 public:
  StompAnswers(ClientConnection& connection, const StompConfig& config)
      : connection_(connection), config_(config) {}

  // ---- the frame that is being handled; it gets one answer at most ----
  void begin(const stomp::Frame& frame);
  // The frame's header `receipt`, until the frame is answered.
  const std::optional<std::string>& receipt() const { return receipt_; }
  void accept() { accept_when_confirmed(published_); }
  // The frame stands for the messages that were published since published() was `since`. If a queue
  // refuses one of them, the answer is an ERROR.
  void accept_when_confirmed(PublishSequence since);
  // The connection stays open.
  void refuse(const stomp::Error& error);
  // Closes the connection. Answers that wait for confirms are dropped.
  void close(const stomp::Error& error);
  void leave_unanswered() { receipt_.reset(); }

  // ---- confirms ----
  // The Router is given a message that it will confirm.
  void count_published() { ++published_; }
  PublishSequence published() const { return published_; }
  // See ChannelOutput::send_confirm().
  void confirm(PublishSequence sequence, bool multiple, bool accepted);

  bool is_waiting() const { return !waiting_.empty(); }
  // Too many bytes wait for confirms. No frame should be handled.
  bool is_full() const;

 private:
  struct Answer {
    PublishSequence since = 0, last = 0;  // It is about the messages in (since, last].
    std::string receipt;
    std::string error;  // An encoded frame that takes the receipt's place.
    std::size_t size() const { return sizeof *this + receipt.size() + error.size(); }
  };

  void add(Answer answer);
  void send(const Answer& answer);
  void write(std::string_view frame);

  ClientConnection& connection_;
  const StompConfig& config_;
  std::optional<std::string> receipt_;
  std::deque<Answer> waiting_;
  std::size_t waiting_bytes_ = 0;

  PublishSequence published_ = 0;
  PublishSequence settled_ = 0;  // All messages up to this one have their confirm.
  std::set<PublishSequence> settled_early_;
  std::set<PublishSequence> refused_;  // Those that no answer has covered yet.
  PublishSequence last_refused_ = 0;   // Of the others. A COMMIT covers its messages a second time.
};

// An error that closes the connection travels through ClientConnection as a ProtocolError. These
// two convert an error of STOMP into one, and any ProtocolError into what RabbitMQ says for it.
ProtocolError to_protocol_error(const stomp::Error& error);
stomp::Error to_stomp_error(const ProtocolError& error);

// The errors for a header that is missing, and for one whose value cannot be used.
stomp::Error missing_stomp_header(const stomp::Frame& frame, std::string_view header);
stomp::Error malformed_stomp_header(std::string_view header, std::string_view wanted);
// Returns a client's text in a form that is fit for an error: UTF-8, and not too long.
std::string shown_in_stomp_error(std::string_view text);

}  // namespace coney
