#pragma once
// One channel of AMQP 0-9-1 (spec 1.4). It decodes methods and content, passes them to the parts of
// its ClientChannel, and encodes the answers. Lives with its connection, and is used only on its
// shard.

#include <cstdint>
#include <functional>
#include <optional>
#include <string>
#include <string_view>

#include "amqp/methods.h"
#include "amqp/table.h"
#include "broker/client/client_channel.h"
#include "broker/protocols/amqp091/channel/method_frames.h"
#include "broker/protocols/amqp091/channel/publisher.h"

namespace coney {

class Channel final : public ClientChannel {
 public:
  Channel(ClientConnection& connection, ChannelNumber number) : ClientChannel(connection, number) {}

  // ---- frames of this channel ----
  void on_method(std::string_view payload);
  void on_header(std::string_view payload);
  void on_body(std::string_view payload);
  // Takes the acknowledgements or the messages that `bytes` begin with, and returns their size.
  std::size_t take_batch(std::string_view bytes, std::uint32_t max_payload) {
    if (receives_content()) return 0;
    if (const std::size_t acks = take_acks(bytes)) return acks;
    const std::size_t taken = publisher_.take_batch(bytes, max_payload);
    if (taken != 0) after_content();
    return taken;
  }
  bool receives_content() const override { return publisher_.receives_content(); }

  // ---- for the handlers of methods; see method_handlers.h ----
  template <typename Method>
  void send(const Method& method) {
    send_method(scope().connection(), number(), method);
  }
  // A continuation that sends a method without arguments, unless the client waits for none.
  template <typename Answer>
  std::function<void()> answer(bool no_wait = false) {
    return [this, no_wait] {
      if (!no_wait) send(Answer{});
    };
  }
  // An empty name means the queue that the channel has declared last. Without one, this tells the
  // client and returns nullopt.
  std::optional<std::string> queue_name(std::string_view name);
  void set_last_queue(std::string name) { last_queue_ = std::move(name); }
  // Tells the client and returns nullopt if the table is malformed.
  std::optional<amqp::Table> argument_table(std::string_view bytes);

 private:
  // ---- ClientChannel ----
  std::string delivery_prefix(std::string_view consumer_tag) const override;
  void send_deliveries(const Consumer& consumer, DeliveryTag first, bool redelivered,
                       std::span<const MessageRef> messages) override;
  void send_stream_message(const Consumer& consumer, DeliveryTag tag, const MessageRef& message,
                           QueuePosition offset) override;
  void send_cancel(const Consumer& consumer) override;
  void send_confirm(PublishSequence sequence, bool multiple, bool accepted) override;
  void send_return(const MessageRef& message) override;
  void forget_content() override { publisher_.forget_content(); }
  void on_tick() override { publisher_.shrink(); }

  // Decodes the method's arguments and gives it to `handler`.
  template <typename Method, typename Handler>
  void call(std::string_view arguments, Handler&& handler);
  void handle_when_authorised(std::string_view payload);
  void handle_method(std::string_view payload);
  std::size_t take_acks(std::string_view bytes);
  void after_content();

  Publisher publisher_{scope(), router()};
  std::string last_queue_;
};

}  // namespace coney
