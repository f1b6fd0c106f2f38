#pragma once
// The connection of a client, whatever its protocol. It reads and writes the socket, passes the
// shard's mail on to its channels, and ends them in order. A protocol derives from it, parses the
// bytes in take(), and encodes what the other virtual functions at the end ask for. These are
// called for each read or event, never for each message. A connection lives on the shard that has
// accepted it, or that it has moved to, and is used only there.
//
// Parsing stops while an answer is awaited (client_requests.h), under flow control
// (flow_control.h), and while the client leaves too many answers unread. The bytes that were read
// already wait in the InputBuffer.

#include <chrono>
#include <cstdint>
#include <functional>
#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include "broker/client/admission.h"
#include "broker/client/channel_table.h"
#include "broker/client/client_requests.h"
#include "broker/client/client_socket.h"
#include "broker/client/connection_identity.h"
#include "broker/client/flow_control.h"
#include "broker/client/input_buffer.h"
#include "broker/client/unfinished_frames.h"
#include "broker/model/stats/vhost_meter.h"
#include "broker/queue/interfaces/consumer_gate.h"
#include "broker/shard/shard.h"
#include "broker/shard/shard_client.h"
#include "broker/shard/shard_connections.h"
#include "broker/shard/shard_routes.h"
#include "broker/topology/protocol_error.h"

namespace coney {

class ClientConnection : public ShardClient {
 public:
  ~ClientConnection() override;  // Returns what its channels hold to the queues.

  // ---- ShardClient: client_connection.cc, and client_connection_mail.cc for the mail ----
  ConnectionId id() const final { return id_; }
  void start() final;
  void on_readable() final;
  void on_writable() final;
  void flush() final;
  void tick(Shard::Clock::time_point now) final;
  void shut_down() final;
  void force_close(std::string reason, ErrorKind kind = ErrorKind::kOther) override;
  void report(std::vector<StatsEvent>& events) final;
  bool may_move() const override {
    return takes_messages() && requests_.empty() && !holds_frames() && !is_input_held_;
  }
  void move_to(Shard& shard) final;
  void on_vhost_deleted(const std::string& vhost) final;
  void on_user_deleted(const std::string& user) final;
  UnackedList unacked(ChannelNumber channel, const UnackedCall& call) final;
  void on_deliver(DeliverMail& mail) final;
  void deliver(DeliverMail& mail) final;
  void on_confirm(const ConfirmMail& mail) final;
  void on_publish_credit(const PublishCreditMail& mail) final;
  void on_queue_answer(QueueAnswerMail& mail) final;
  void on_topology_answer(TopologyAnswer& answer) final;
  void on_consumer_cancelled(const ConsumerKey& consumer) final;
  void on_link_notice(const LinkNoticeMail& mail) final;
  void on_direct_reply(DirectReplyMail& mail) final;
  bool takes_direct_replies(const DirectReplyAddress& address) final;
  void on_node_lost(NodeNumber node) final;
  void on_alarm_elsewhere(const std::string& reason) final;
  void on_alarm(const std::string& reason) final;
  void on_storage_ready() final;
  void on_committed(bool durable) final;

  // ---- for its channels ----
  Shard& shard() const { return *shard_; }
  const ConnectionIdentity& identity() const { return identity_; }
  ChannelTable& channels() { return channels_; }
  ClientRequests& requests() { return requests_; }
  FlowControl& flow() { return flow_; }
  const std::shared_ptr<DeliveryWindow>& delivery_window() const { return window_; }
  OutputBuffer& output() { return socket_.output(); }
  // Has to follow each write to output().
  void output_changed() {
    if (output().size() >= told_buffered_ + kWindowStep) tell_window();
    if (!flush_scheduled_) schedule_flush();
  }
  // The largest message that is returned or fetched does not count among the unread answers.
  void note_message_in_answer(std::size_t size) {
    unread_deliveries_ = std::max(unread_deliveries_, size);
  }
  void schedule_flush();
  // Nothing stands in the way of the next publish.
  bool takes_messages() const {
    return state_ == State::kRunning && !flow_.has_alarm() && !requests_.has_commands() &&
           !requests_.awaits_answer() && !flow_.stops_parsing() && !removed_;
  }
  // Counts messages against the vhost's limits, which may stop the parsing.
  void count_published(std::uint64_t messages) {
    quota_ == VhostQuota() ? void(unmetered_ += messages) : charge(messages);
  }
  const VhostQuota& quota() const { return quota_; }
  bool is_over_quota() const { return !exceeded_limit_.empty(); }
  // Stops parsing and reading, for a reason that only the protocol knows.
  void hold_input() { is_input_held_ = true; }
  // If the input is held, take() is called again in the next turn. It may hold the input again.
  void release_input();
  // Has on_output_room() called once, when less than half a DeliveryWindow waits for the socket.
  // REQUIRES: more than that waits now.
  void await_output_room() { awaits_output_room_ = true; }
  // The bytes that have arrived of messages whose last frame is still to come.
  std::size_t part_bytes() const { return part_bytes_; }
  void count_part(std::size_t size) { part_bytes_ += size; }
  void uncount_parts(std::size_t size);
  // Whether the node can spare so much for an unusually large request.
  bool may_keep(std::size_t bytes);
  void exclusive_queue_declared() { has_exclusive_queues_ = true; }
  // Closes the channel, or the connection if the error says so.
  void fail(ChannelNumber channel, ProtocolError error);

  // How long the input that is being handled has at least waited on this machine. It asks the
  // kernel.
  std::chrono::milliseconds input_delay() const;

 protected:
  enum class State : std::uint8_t {
    kTlsHandshake,
    kOpening,  // The protocol's own handshake.
    kRunning,
    kClosing,  // The client has been sent an error, and may answer it.
    kClosed,   // The output is still written, and then the socket is closed.
  };
  // The longest times without traffic. The default is no limit.
  struct Heartbeats {
    Shard::Clock::duration from_client = Shard::Clock::duration::max();
    Shard::Clock::duration to_client = Shard::Clock::duration::max();
  };

  // `listener` outlives the connection.
  ClientConnection(ClientProtocol protocol, Shard& shard, ConnectionId id,
                   std::unique_ptr<Transport> transport, const SocketAddress& client,
                   const SocketAddress& server, const std::string& listener);

  // ---- for the protocol ----
  State state() const { return state_; }
  bool may_parse() const {
    return state_ != State::kClosed && !requests_.stops_parsing() && !flow_.stops_parsing() &&
           !is_input_held_ && !has_unread_answers_ && !removed_;
  }
  const Transport& transport() const { return socket_.transport(); }
  // Replaces the time that is left for the handshake or for closing. Zero is no limit.
  void limit_time(std::chrono::milliseconds limit);
  // The client's first bytes have shown that it speaks the protocol.
  void log_acceptance() const;
  // The client's first bytes belong to the protocol of the connection that `make` returns. That one
  // gets the socket and the bytes, and this one is destroyed.
  using Make = std::unique_ptr<ClientConnection> (*)(Shard&, ConnectionId,
                                                     std::unique_ptr<Transport>,
                                                     const SocketAddress& client,
                                                     const SocketAddress& server,
                                                     const std::string& listener);
  void hand_over(Make make, std::string_view bytes);
  // For the Admission, which fills in the identity.
  Admission::Environment admission_environment();
  ConnectionIdentity& changeable_identity() { return identity_; }
  // REQUIRES: the Admission has let the client into its vhost.
  void open(Heartbeats heartbeats);
  // The client has begun a message during an alarm, and is not read until the alarm is over.
  void block();
  // Sends the error, and gives the client time to answer.
  void close(ProtocolError error);
  // The client wants to leave. `answer` is called when its exclusive and auto-delete queues are
  // gone and its last confirms are in the output.
  enum class FirstToEnd : std::uint8_t { kClient, kBroker };  // Its side of the stream.
  void close_by_client(std::function<void()> answer, FirstToEnd first = FirstToEnd::kClient);
  // Has the exclusive queues deleted now, and not when the socket is closed.
  void delete_exclusive_queues();
  // Writes the output, and closes the socket.
  void finish();

  // ---- what the protocol provides ----
  // The protocol's own limit on a node's connections.
  virtual std::optional<std::uint64_t> most_connections() const { return std::nullopt; }
  // The socket is ready for the client's first bytes.
  virtual void begin() = 0;
  // Handles the whole frames at the beginning of `bytes` while may_parse(), and returns their size.
  // The frames of a suspended channel have to be held, or else the whole connection has to wait;
  // see awaited_answers.h.
  virtual std::size_t take(std::string_view bytes) = 0;
  virtual bool holds_frames() const = 0;
  virtual void drop_held_frames() = 0;
  virtual void send_heartbeat() = 0;
  // The client has been silent for too long, or the handshake has not ended in time. What this
  // writes is sent if the socket takes it at once.
  virtual void send_timeout() {}
  // The protocol cannot report the error of a channel without closing the connection.
  virtual bool closes_on_channel_errors() const { return false; }
  virtual void send_close(const ProtocolError& error) = 0;
  virtual void send_channel_close(ChannelNumber channel, const ProtocolError& error) = 0;
  // An alarm has begun or ended. Returns true if the protocol tells its publishers to stop, and
  // calls block() itself when they do not.
  virtual bool stops_publishers() { return false; }
  virtual void on_blocked(const std::string& reason) = 0;
  virtual void on_unblocked() = 0;
  // Returns true if the answer is to a call that the protocol has made without ClientRequests, and
  // for which parsing has therefore not stopped.
  virtual bool takes_own_answer(QueueAnswerMail& /*mail*/) { return false; }
  virtual void on_output_room() {}

 private:
  // Other shards read the window with each delivery, so it is written in steps.
  static constexpr std::size_t kWindowStep = std::size_t{16} << 10;

  void continue_tls_handshake();
  void parse(std::string_view bytes);
  void count_unfinished_frame();
  void await_turn();
  // client_connection_quota.cc
  void charge(std::uint64_t messages);
  void heed_quota();
  void heed_quota_after(Shard::Clock::duration delay);
  void watch_unfinished_input(Shard::Clock::time_point now);
  void read_again();
  void go_on();  // Parses what waits, and then reads again.
  void tell_window();
  void limit_unread_answers();
  void write_output();
  void watch_rights();
  void time_out(const std::string& reason);
  void keep_heartbeats(Shard::Clock::time_point now);
  void unblock();
  ClientChannel* running_channel(ChannelNumber number) {
    return state_ == State::kRunning ? channels_.find(number) : nullptr;
  }
  bool is_ending() const { return state_ == State::kClosing || state_ == State::kClosed; }

  // client_connection_end.cc
  void on_end_of_stream();
  bool client_has_left() const;
  void end_behind_output();
  void forget_requests();
  void drop(const std::string& reason);  // An empty reason is not logged.
  // The same if the client has gone. Load balancers connect without a word every few seconds.
  void lose(const std::string& reason);
  void tell_closed();

  // The statistics have to ask for a report().
  void changed() {
    if (!listed_) [[unlikely]]
      list_change();
  }
  void list_change();

  Shard* shard_;
  const ConnectionId id_;
  const std::string& listener_;
  ConnectionIdentity identity_;
  ClientSocket socket_;
  InputBuffer input_;
  std::unique_ptr<UnfinishedFrame> large_frame_;  // Null unless input_ and the parts are large.
  std::size_t part_bytes_ = 0;
  std::shared_ptr<DeliveryWindow> window_ = std::make_shared<DeliveryWindow>();
  std::size_t told_buffered_ = 0, untold_received_ = 0;
  std::size_t unread_deliveries_ = 0;  // So much of the output may be messages.
  FlowControl flow_;
  std::shared_ptr<VhostMeter> meter_;  // Is null until the connection is open.
  VhostQuota quota_;
  std::uint64_t unmetered_ = 0;
  Shard::Clock::time_point slowed_until_{};
  std::string_view exceeded_limit_;
  ClientRequests requests_{*this};
  ChannelTable channels_{*this};

  State state_ = State::kTlsHandshake;
  bool flush_scheduled_ = false;
  bool parsing_ = false;
  bool is_input_held_ = false, is_release_due_ = false;
  bool awaits_output_room_ = false;
  bool has_unread_answers_ = false;
  bool removed_ = false;    // The shard destroys the connection at the end of this turn.
  bool shut_down_ = false;  // The broker's side of the stream has ended.
  bool is_admitted_ = false;
  bool has_exclusive_queues_ = false;
  bool listed_ = false;  // ShardStats knows of a change.
  bool told_opened_ = false;
  Heartbeats heartbeats_;
  Shard::Clock::time_point deadline_{};  // Of a handshake or of closing; zero is none.
};

}  // namespace coney
