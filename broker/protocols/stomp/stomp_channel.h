#pragma once
// The one channel of a STOMP connection. It passes the client's frames to its parts, and writes the
// MESSAGE frames. Lives with its connection, and is used only on its shard.

#include <functional>

#include "broker/client/client_channel.h"
#include "broker/protocols/stomp/stomp_acknowledger.h"
#include "broker/protocols/stomp/stomp_answers.h"
#include "broker/protocols/stomp/stomp_queues.h"
#include "broker/protocols/stomp/stomp_sender.h"
#include "broker/protocols/stomp/stomp_subscriber.h"
#include "broker/protocols/stomp/stomp_transactions.h"

namespace coney {

class StompChannel final : public ClientChannel {
 public:
  static constexpr ChannelNumber kNumber = 1;

  explicit StompChannel(ClientConnection& connection) : ClientChannel(connection, kNumber) {}

  // The frame would publish, so it has to wait for the end of an alarm.
  bool publishes(const stomp::Frame& frame) const {
    return frame.command == stomp::Command::kSend || transactions_.commits_messages(frame);
  }
  // Handles any frame but CONNECT and DISCONNECT. REQUIRES: !is_committing().
  void handle(const stomp::Frame& frame);
  // Frames of a COMMIT are left, which come before the client's next frame.
  bool is_committing() const { return transactions_.is_committing(); }
  void continue_commit();

  // The receipt of the frame that an error would be about.
  std::optional<std::string_view> pending_receipt() const;
  bool has_too_many_answers() const { return answers_.is_full(); }
  // Calls `then` when all earlier frames are answered, which may be at once.
  void after_answers(std::function<void()> then);

  bool receives_content() const override { return false; }

 private:
  // ---- ClientChannel ----
  std::string delivery_prefix(std::string_view consumer_tag) const override;
  void send_deliveries(const Consumer& consumer, DeliveryTag first, bool redelivered,
                       std::span<const MessageRef> messages) override;
  void send_stream_message(const Consumer& consumer, DeliveryTag tag, const MessageRef& message,
                           QueuePosition offset) override;
  void send_cancel(const Consumer& consumer) override;
  void send_confirm(PublishSequence sequence, bool multiple, bool accepted) override {
    answers_.confirm(sequence, multiple, accepted);
  }
  void send_return(const MessageRef&) override {}  // No message of STOMP is mandatory.
  void forget_content() override {}
  void on_flush() override;

  void dispatch(const stomp::Frame& frame);
  void write_message(const Consumer& consumer, DeliveryTag tag, bool redelivered,
                     const MessageRef& message, std::string_view content_header);

  ClientConnection& connection_ = scope().connection();
  StompAnswers answers_{connection_, scope().config().stomp};
  StompQueues queues_{scope(), subscriptions().consumers(), answers_};
  StompTransactions transactions_{scope(), answers_};
  StompSender sender_{*this, answers_, queues_, transactions_};
  StompAcknowledger acknowledger_{*this, answers_, transactions_};
  StompSubscriber subscriber_{*this, answers_, queues_, acknowledger_};
  std::function<void()> after_answers_;
};

}  // namespace coney
