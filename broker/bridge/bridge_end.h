#pragma once
// One end of a bridge: a connection to one of several URIs, made again when it is lost. Used on the
// bridges' thread.

#include <map>
#include <optional>

#include "broker/bridge/amqp10_requests.h"
#include "broker/bridge/client_session.h"
#include "broker/bridge/dialer.h"

namespace coney {

class BridgeEnd final : private SocketHandler {
 public:
  using Clock = EventLoop::Clock;

  struct Setup {
    std::shared_ptr<EventLoop> loop;
    const Config* config = nullptr;  // outlives the bridge
    // Hands the other end of a direct connection to a shard.
    std::function<void(std::unique_ptr<Transport>)> serve;
    // Something has happened: check() and flush() are to be called, in a later turn.
    std::function<void()> wake;
    std::vector<AmqpUri> uris;  // at least one
    std::string name;
    Clock::duration reconnect_delay{};         // 0: each URI is tried once
    std::optional<Amqp10Terminus> terminus{};  // Is set if the end speaks AMQP 1.0.
    // If this is set, it makes the sessions, and channel() is null.
    std::function<std::unique_ptr<BridgeSession>(const AmqpUri&)> make_session{};
  };
  BridgeEnd(Setup setup, SessionListener& listener)
      : setup_(std::move(setup)), listener_(listener) {}

  // Null: there is no connection.
  BridgeSession* session() { return session_.get(); }
  // For the methods of 0-9-1. Is also null if the end speaks AMQP 1.0.
  ClientSession* channel() {
    return setup_.terminus || setup_.make_session ? nullptr
                                                  : static_cast<ClientSession*>(session_.get());
  }
  const AmqpUri& uri() const { return setup_.uris[next_uri_]; }
  Clock::time_point heard_at() const { return heard_at_; }
  bool has_given_up() const { return retry_at_ == Clock::time_point::max(); }
  // Much waits to be written.
  bool is_congested() { return session_ && session_->output().size() > kCongestedFrom; }

  // Holds from the next connection of AMQP 1.0 on.
  void set_consumer_arguments(const amqp::Table& arguments) {
    if (setup_.terminus) setup_.terminus->consumer_arguments = arguments;
  }
  void connect_if_due(Clock::time_point now);
  // The reason, when the connection is lost; the session is gone then.
  std::optional<std::string> check(Clock::time_point now);
  void flush(bool reads_on);

 private:
  static constexpr std::size_t kCongestedFrom = std::size_t{256} << 10;

  void dial();
  void connected(SetupResult<std::unique_ptr<Transport>> transport);
  void watch_time(Clock::time_point now);
  void on_readable() override;
  void on_writable() override { setup_.wake(); }

  Setup setup_;
  SessionListener& listener_;
  std::size_t next_uri_ = 0, failures_ = 0;
  Clock::time_point retry_at_, began_at_, heard_at_, spoke_at_;
  std::unique_ptr<BridgeSession> session_;
  std::optional<Dialer> dialer_;
  std::map<std::size_t, std::weak_ptr<void>> busy_;  // by URI; see Dialer
  std::unique_ptr<Transport> transport_;
  std::unique_ptr<SocketWatch> watch_;
  std::string unparsed_;
  std::size_t written_ = 0;  // of the session's output
};

}  // namespace coney
