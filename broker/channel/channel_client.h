#pragma once
// The client of one channel, as the parts of the channel see it: who it is, how it is answered and
// how it is told of errors. Lives in its Channel; used on the connection's shard only.

#include <functional>
#include <memory>
#include <string>
#include <string_view>
#include <utility>

#include "broker/channel/channel_host.h"
#include "broker/channel/channel_rights.h"
#include "broker/ids.h"
#include "broker/shard/shard.h"
#include "broker/stats/stats_event.h"
#include "broker/topology/protocol_error.h"

namespace coney {

class ChannelClient {
 public:
  ChannelClient(ChannelHost& connection, ChannelNumber number)
      : connection_(connection), number_(number) {}
  ChannelClient(const ChannelClient&) = delete;
  ChannelClient& operator=(const ChannelClient&) = delete;

  ChannelNumber channel() const { return number_; }
  ChannelId id() const { return {connection_.id(), number_}; }
  const std::string& user() const { return connection_.identity().user; }
  const std::string& vhost_name() const { return connection_.identity().vhost; }
  const Principal& principal() const { return connection_.identity().principal; }
  ChannelRights& rights() { return rights_; }
  Vhost& vhost();
  // The queue that it has declared last, which methods without a queue's name mean; empty: none.
  const std::string& last_queue() const { return last_queue_; }
  void set_last_queue(std::string_view name) { last_queue_ = name; }
  ChannelHost& connection() { return connection_; }
  Shard& shard() { return connection_.shard(); }
  Catalog& catalog() { return shard().catalog(); }

  template <typename Method>
  void send(const Method& method) {
    connection_.send(number_, method);
  }

  // ---- errors ----
  // Errors are about this method from now on; {}: about none.
  void handles(amqp::MethodId method) { method_ = method; }
  // Closes the channel, or the connection when the error says so.
  void fail(ProtocolError error) { connection_.fail(number_, std::move(error), method_); }
  void fail(const ArgumentFault& fault) { fail(from_fault(fault)); }
  // With an error that is about no method.
  void fail_connection(ReplyCode code, std::string text);
  // It was sent channel.close: nothing may follow.
  bool closing() const { return closing_; }
  void set_closing() { closing_ = true; }

  // ---- questions: the channel gets no frame until the answer is there ----
  // All questions for one method share the time that begins here.
  void begin_method() { method_began_at_ = shard().now(); }
  // Errors are then about the present method again.
  template <typename Then>
  void ask(QueueId queue, QueueCall call, Then then) {
    connection_.ask({number_, method_began_at_, !has_commands()}, queue, std::move(call),
                    [this, method = method_, then = std::move(then)](QueueAnswer& answer) {
                      method_ = method;
                      then(answer);
                    });
  }
  // Has the topology do it. An error fails the channel; else `then` runs with whether what was
  // declared existed. Until then the methods that come may be further commands, nothing else.
  void command(TopologyCommand command, std::function<void(bool existed)> then);
  // Some of these are not answered yet.
  bool has_commands() const { return unanswered_commands_ != 0; }
  // Takes an auto-delete queue out of the topology. If that fails, it is tried again later.
  void delete_queue(QueueId queue, const std::string& name, std::function<void()> then);

 private:
  ChannelHost& connection_;
  const ChannelNumber number_;
  ChannelRights rights_{connection_};
  amqp::MethodId method_;
  bool closing_ = false;
  std::uint32_t unanswered_commands_ = 0;
  Shard::Clock::time_point method_began_at_;
  std::string last_queue_;
  std::shared_ptr<CommandChain> commands_;  // null: none yet
};

}  // namespace coney
