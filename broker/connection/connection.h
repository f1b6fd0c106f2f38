#pragma once
// One client connection (spec 1.4): reads frames, holds the channels, writes what they produced.
// Lives on the shard that accepted it, or that it has moved to, and is used there only.
//
// Reading stops while an answer from another thread is awaited (ask*), while too much mail is on
// its way to queues of other shards, and while an alarm blocks a publishing connection; what was
// read already waits in `unparsed_`. A channel whose queue is slow to answer is suspended, so that
// reading can go on; see awaited_answers.h.
//
// Topology commands share their commits: while some are in flight, methods that end in a further
// one are handled. Any other method, and one that would fail or be answered from the catalog, is
// put off: it is handled (again) when all of them have been answered.

#include <algorithm>
#include <cstdint>
#include <functional>
#include <list>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <unordered_map>
#include <vector>

#include "amqp/field.h"
#include "amqp/frame.h"
#include "broker/channel/channel_host.h"
#include "broker/connection/awaited_answers.h"
#include "broker/connection/held_frames.h"
#include "broker/ids.h"
#include "broker/message/direct_reply.h"
#include "broker/queue/interfaces/consumer_gate.h"
#include "broker/shard/shard.h"
#include "broker/stats/stats_event.h"
#include "broker/topology/protocol_error.h"
#include "broker/transport/socket_address.h"
#include "broker/transport/transport.h"

namespace coney {

class Channel;
class Handshake;
struct HandshakeOutcome;

class Connection final : public ChannelHost {
 public:
  Connection(Shard& shard, ConnectionId id, std::unique_ptr<Transport> transport,
             SocketAddress client, SocketAddress server,
             const std::string& listener);  // which outlives it
  ~Connection() override;                   // returns what its channels hold to the queues

  // ---- ShardClient ----
  void start() override;
  void on_readable() override;
  void on_writable() override;
  void flush() override;
  void tick(Shard::Clock::time_point now) override;
  void shut_down() override;
  void force_close(std::string reason) override;
  void on_vhost_deleted(const std::string& vhost) override;
  void on_user_deleted(const std::string& user) override;
  void report(std::vector<StatsEvent>& events) override;
  UnackedList unacked(ChannelNumber channel, const UnackedCall& call) override;
  void on_deliver(DeliverMail& mail) override;
  void deliver(DeliverMail& mail) override;
  void on_confirm(const ConfirmMail& mail) override;
  void on_publish_credit(const PublishCreditMail& mail) override;
  void on_queue_answer(QueueAnswerMail& mail) override;
  void on_topology_answer(TopologyAnswer& answer) override;
  void on_consumer_cancelled(const ConsumerKey& consumer) override;
  void on_direct_reply(DirectReplyMail& mail) override;
  bool takes_direct_replies(const DirectReplyAddress& address) override;
  void on_node_lost(NodeNumber node) override;
  void on_alarm_elsewhere(const std::string& reason) override;
  void on_alarm(const std::string& reason) override;
  void on_storage_ready() override;
  void on_committed(bool durable) override;
  bool may_move() const override {
    return takes_messages() && awaited_.empty() && held_frames_.empty();
  }
  void move_to(Shard& shard) override;

  // ---- ChannelHost ----
  void output_changed() override {
    if (output_.size() >= told_buffered_ + kWindowStep) tell_window();
    if (!flush_scheduled_) schedule_flush();
  }
  void send_frame(amqp::FrameType type, ChannelNumber channel, std::string_view payload) override;
  void flush_channel_later(Channel& channel) override;
  bool takes_messages() const override {
    return state_ == State::kRunning && alarm_.empty() && commands_.empty() && waits_for_nothing();
  }
  void wait_for_storage() override;
  void keep_pace(Pace pace) override;
  void await_commit(TxId id, bool logged, std::vector<ShardId> others,
                    std::function<void(bool)> then) override;
  void ask(const Asker& asker, QueueId queue, QueueCall call, QueueThen then) override;
  void await_answer(QueueId queue, QueueThen then) override {
    awaited_.add({queue, std::move(then)});
  }
  void ask_direct_reply(const DirectReplyAddress& address, std::function<void(bool)> then) override;
  void pause(std::chrono::milliseconds time, std::function<void()> then) override;
  Suspend suspension() override;
  void ask_topology(TopologyCommand command, std::shared_ptr<CommandChain> chain,
                    TopologyThen then) override;
  bool joining_commands() const override { return joining_; }
  bool put_off() override;
  void exclusive_queue_declared() override { has_exclusive_queues_ = true; }
  void fail(ChannelNumber channel, ProtocolError error, amqp::MethodId method) override;
  void channel_closed(ChannelNumber number) override;

  Channel* find_channel(ChannelNumber number) {
    if (number == last_number_) [[likely]]
      return last_channel_;
    return look_up_channel(number);
  }

 private:
  friend class Handshake;
  enum class State : std::uint8_t {
    kTlsHandshake,
    kProtocolHeader,
    kHandshake,  // until connection.open-ok, see handshake.h
    kRunning,
    kClosing,  // connection.close sent, waiting for close-ok
    kClosed,   // everything written is to be flushed, then the socket closes
  };

  // connection.cc: socket, frames, time
  void continue_tls_handshake();
  void limit_time(std::chrono::milliseconds limit);  // of a handshake; zero: none
  std::string_view behind_unparsed(std::span<char> read);
  void read_again();
  void on_end_of_stream();
  void end_behind_output();
  bool awaits_answers() const;
  bool client_has_left() const;
  bool waits_for_nothing() const {
    return !awaited_.blocks_connection() && !commit_then_ &&
           publish_credit_used_ < kPublishCredit && !blocked_ && !waits_for_storage_ && !removed_;
  }
  bool may_parse() const;
  bool waits_for_consumers() const {
    return held_ || ((in_flow_ != 0 || outruns_) && publish_credit_used_ >= kCreditInFlow);
  }
  void go_on();  // parses what waits, then reads again
  void parse(std::string_view bytes);
  std::size_t parse_one(std::string_view bytes);
  bool take_frame(const amqp::Frame& frame);
  bool waits_for_suspended_channel(const amqp::Frame& frame) const;
  bool hold_frame(const amqp::Frame& frame);
  void take_held_frames();
  bool may_join_commands(const amqp::Frame& frame);
  std::uint32_t max_payload() const;
  void handle_fault(const amqp::FrameRead& read);
  // As nearly all frames are: for a channel of an open connection, and nothing wrong with it.
  bool is_channel_traffic(const amqp::Frame& frame) const {
    const bool method = frame.type == static_cast<std::uint8_t>(amqp::FrameType::kMethod);
    return state_ == State::kRunning && frame.channel != 0 && frame.type >= 1 && frame.type <= 3 &&
           (!method || frame.payload.size() >= 4);
  }
  void handle_frame(const amqp::Frame& frame);
  void take_outcome(HandshakeOutcome outcome, const std::string& out);
  void schedule_flush();
  void tell_window();
  void write_output();
  void resume_consumers();
  // connection_methods.cc: methods, the ends of channels and of the connection
  void handle_connection_method(const amqp::Frame& frame);
  void take_close(std::string_view arguments);
  void handle_method_while_closing(std::string_view payload);
  void handle_channel_frame(const amqp::Frame& frame);
  void handle_channel_method(Channel* channel, const amqp::Frame& frame);
  void refuse_unknown_method(amqp::MethodId id);
  void open_channel(ChannelNumber number);
  void close_connection(ProtocolError error, amqp::MethodId method);
  void close_by_client();
  void release_channels();
  // Channels that end with the connection are not held against the user's limit while its client
  // takes time to leave.
  void uncount_channels();
  void finish();
  void drop(const std::string& reason);  // empty: nothing worth a line in the log
  // The same where the client has gone. Load balancers look in without a word, every few seconds.
  void lose(const std::string& reason);
  // connection_answers.cc: mail
  void take_early_answers();
  void suspend_slow_channels();
  void take_topology_answer(TopologyAnswer& answer);
  void forget_answers();
  void hold_back(const amqp::Frame& header);
  Channel* look_up_channel(ChannelNumber number);
  void forget_last_channel() {
    last_channel_ = nullptr;
    last_number_ = 0;
  }
  void block();
  void unblock();
  void tell_alarm();
  void enforce_timeouts();
  // connection_rights.cc
  void watch_rights();
  void update_secret(std::string_view arguments);
  void take_new_secret(const LoginOutcome& outcome);
  // connection_stats.cc
  void changed() {
    if (!listed_) [[unlikely]]
      list_change();
  }
  void list_change();
  void tell_opened();
  void tell_closed();
  ConnectionState reported_state() const;

  static constexpr std::uint64_t kPublishCredit = 4 * 1024 * 1024;  // bytes mailed, not yet taken
  // While it outruns consumers; queues stay short only if little is on its way to them.
  static constexpr std::uint64_t kCreditInFlow = std::uint64_t{256} << 10;
  static constexpr std::uint8_t kTicksInFlow = 4;  // after the last time

  const std::string& listener_;
  std::unique_ptr<Transport> transport_;
  std::unique_ptr<SocketWatch> watch_;
  std::unique_ptr<Handshake> handshake_;
  State state_ = State::kHandshake;

  std::unordered_map<ChannelNumber, std::unique_ptr<Channel>> channels_;
  std::size_t next_resumed_ = 0;     // index of the channel that resumes first the next time
  Channel* last_channel_ = nullptr;  // the one that was looked up last
  ChannelNumber last_number_ = 0;    // 0: there is none
  std::vector<ChannelNumber> channels_to_flush_;
  std::int64_t opened_channels_ = 0;  // counted against the user's limit

  std::string unparsed_;
  // Other shards read the window with each delivery: it is written in steps.
  static constexpr std::size_t kWindowStep = 16 * 1024;
  std::size_t told_buffered_ = 0, untold_received_ = 0;

  AwaitedAnswers awaited_;
  HeldFrames held_frames_;
  std::function<void(bool)> commit_then_;  // while a transaction is being committed
  bool waits_for_storage_ = false;
  // Commands in flight; they are answered in order. What a queue is asked because of an answer is
  // finished, or its channel is suspended, before the next answer is looked at.
  std::list<TopologyThen> commands_;
  std::list<TopologyAnswer> early_answers_;  // of the first in commands_
  bool joining_ = false;                     // a method is handled while there are commands
  bool put_off_ = false;                     // nothing more joins them
  std::uint32_t next_timeout_look_ = 0;      // tick of the next enforce_timeouts()
  bool flush_scheduled_ = false;
  bool writing_blocked_ = false;  // the socket takes no more
  bool has_exclusive_queues_ = false;
  bool blocked_ = false;  // it publishes during an alarm: it is not read until that is over
  bool removed_ = false;
  bool parsing_ = false;
  bool held_ = false;         // by a queue: it is not read
  std::uint8_t in_flow_ = 0;  // ticks that it counts as slowed for
  bool consumes_ = false;     // it has got a delivery
  bool outruns_ = false;      // the consumers of a queue, by the last credit
  bool bite_ = false;         // the next read is a small one
  bool shut_down_ = false;    // our side of the stream has ended
  bool counted_ = false;      // against the limits of node, user and vhost
  bool listed_ = false;       // ShardStats knows of a change
  bool told_opened_ = false;
  ConnectionCounters counters_;
  std::string alarm_;                   // reason while an alarm is on
  std::string alarm_elsewhere_;         // where it publishes to
  std::uint32_t alarms_elsewhere_ = 0;  // The number of nodes and queues that block it.
  // The content header that has blocked it.
  std::optional<std::pair<ChannelNumber, std::string>> blocked_header_;
  Shard::Clock::time_point deadline_{};  // of handshake or closing; zero: none
  Shard::Clock::time_point last_read_{};
  Shard::Clock::time_point last_write_{};
};

// See MakeClient.
std::unique_ptr<ShardClient> make_connection(Shard& shard, ConnectionId id,
                                             std::unique_ptr<Transport> transport,
                                             const SocketAddress& client,
                                             const SocketAddress& server,
                                             const std::string& listener);

}  // namespace coney
