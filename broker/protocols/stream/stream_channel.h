#pragma once
// The one channel of an open connection of the stream protocol. It passes the client's frames and
// the streams' answers to its parts. Lives with its connection, and is used only on its shard.

#include <string>

#include "broker/client/client_channel.h"
#include "broker/protocols/stream/stream_changes.h"
#include "broker/protocols/stream/stream_queries.h"
#include "broker/protocols/stream/stream_watch.h"

namespace coney::stream_protocol {

class StreamChannel final : public ClientChannel {
 public:
  static constexpr ChannelNumber kNumber = 1;

  StreamChannel(ClientConnection& connection, bool is_tls);
  ~StreamChannel() override { before_release(); }

  Wire& wire() { return wire_; }
  StreamWatch& watch() { return watch_; }

  // ---- the client's frames ----
  // The frame has no answer, and cannot depend on a request that is under way.
  bool may_overtake(const Frame& frame) const;
  // Returns false if the frame has to wait for answers of streams.
  bool has_room_for(const Frame& frame);
  // Returns false if the frame is unknown or malformed. Its bytes have to live until end_batch().
  // REQUIRES: no request is under way, unless may_overtake().
  bool handle(const Frame& frame);
  // Has to follow these calls before the connection does anything else.
  void end_batch() override;

  void take_answer(const QueueAnswerMail& mail);
  void deliver() { readers_.deliver(); }

  // ---- ClientChannel ----
  bool receives_content() const override { return false; }
  bool answers_with(const ProtocolError& error) override;

 private:
  std::string delivery_prefix(std::string_view) const override { return {}; }
  // Its consumers are sent no messages, and no run is mandatory.
  void send_deliveries(const Consumer&, DeliveryTag, bool, std::span<const MessageRef>) override {}
  void send_stream_message(const Consumer&, DeliveryTag, const MessageRef&,
                           QueuePosition) override {}
  void send_return(const MessageRef&) override {}
  void send_cancel(const Consumer& consumer) override;
  void send_turn(const Consumer& consumer, bool is_active) override {
    readers_.change_turn(consumer.number, is_active);
  }
  void send_confirm(PublishSequence sequence, bool multiple, bool accepted) override {
    publishers_.settle(sequence, multiple, accepted);
  }
  void forget_content() override {}
  void on_flush() override { go_on(); }
  void on_tick() override;
  void report_more(std::vector<StatsEvent>& events) override;
  void before_release() override;

  bool publish(const Frame& frame);
  bool handle_request(const Frame& frame);
  template <typename Reply, typename Part, typename Command>
  bool request(const Frame& frame, Part& part, void (Part::*method)(const Command&));
  void exchange_versions(const CommandVersions& request);
  void go_on();

  ClientConnection& connection_ = scope().connection();
  Wire wire_{connection_};
  BackgroundCalls calls_{connection_};
  RefusalLog refusals_{connection_};
  StreamUses uses_;
  StoredOffsets offsets_{scope(), calls_, uses_};
  Publishers publishers_{scope(), router(), wire_, uses_};
  Readers readers_;
  StreamWatch watch_{scope(), wire_, calls_, uses_, publishers_, readers_, refusals_};
  StreamQueries queries_;
  StreamChanges changes_{scope(), wire_};

  Key request_key_{};
  std::string request_;  // The fields of the present request, for the views of its continuations.
  StreamClientState reported_;
  bool has_ended_ = false;
};

}  // namespace coney::stream_protocol
