#pragma once
// The client as the parts of one channel see it: who it is, what it may do, how it is told of
// errors, and how it waits for queues and the topology. Lives in its ClientChannel, and is used
// only on the connection's shard.

#include <functional>
#include <memory>
#include <string>
#include <string_view>
#include <utility>

#include "broker/access/rules/requester.h"
#include "broker/base/ids.h"
#include "broker/client/channel_rights.h"
#include "broker/client/client_connection.h"
#include "broker/client/open_transactions.h"
#include "broker/model/stats/stats_event.h"

namespace coney {

class ClientScope final : public Requester {
 public:
  ClientScope(ClientConnection& connection, ChannelNumber number)
      : connection_(connection), number_(number) {}
  ClientScope(const ClientScope&) = delete;
  ClientScope& operator=(const ClientScope&) = delete;

  ChannelNumber channel() const { return number_; }
  ChannelId id() const { return {connection_.id(), number_}; }
  const std::string& vhost_name() const { return connection_.identity().vhost; }
  const Vhost& vhost();
  ChannelRights& rights() { return rights_; }
  ClientConnection& connection() { return connection_; }
  ClientRequests& requests() { return connection_.requests(); }
  Shard& shard() { return connection_.shard(); }

  // ---- Requester ----
  RoutingCatalog& catalog() const override { return connection_.shard().catalog(); }
  const Config& config() const override { return connection_.shard().config(); }
  const std::string& user() const override { return connection_.identity().user; }
  const Principal& principal() const override { return connection_.identity().principal; }
  bool is_trusted() const override { return connection_.identity().is_broker(); }
  std::optional<std::string_view> client_id() const override {
    return connection_.identity().client_id;
  }
  std::optional<bool> decide(const Question& question) override { return rights_.decide(question); }
  std::string refusal_detail(const Question& question) const override {
    return rights_.refusal_detail(question);
  }

  // ---- errors ----
  // Errors are about this request from now on; {} is none. Other protocols name their requests by
  // the corresponding methods of 0-9-1.
  void handles(amqp::MethodId request) { request_ = request; }
  amqp::MethodId request() const { return request_; }
  // Closes the channel, or the connection if the error says so.
  void fail(ProtocolError error);
  void fail(const ArgumentFault& fault) { fail(from_fault(fault)); }
  // With an error that is about no request.
  void fail_connection(ReplyCode code, std::string text);
  // Returns true if a rule has found no error. Otherwise the client is told, unless a login backend
  // has to be asked: the protocol then repeats the request; see ChannelRights::ask().
  bool passes(MaybeError error);
  // Runs `step`, and runs it again whenever it has left questions that a backend has then answered.
  void authorise(const std::function<void()>& step);
  // The client has been told that the channel is closed, so nothing may follow.
  bool closing() const { return closing_; }
  void set_closing() { closing_ = true; }

  // ---- lookups; they tell the client and return null if they fail ----
  // A queue that is exclusive to another connection, or cannot be reached, is refused.
  const CatalogQueue* find_queue(std::string_view name);
  // The same of a queue that the client must have the permission to read.
  const CatalogQueue* find_readable_queue(std::string_view name);
  void fail_without_queue(std::string_view name);
  // These fail the request and return false if the node cannot spare the memory.
  bool keep(TransactionShare& transaction, std::size_t bytes);
  bool keep(const amqp::Table& arguments);
  void fail_without_leader(std::string_view queue);
  void fail_without_home(const CatalogQueue& queue);

  // ---- waiting: the channel gets no request until the answer is there ----
  // All calls to queues for one request share the time that begins here, less what is `spent`.
  void begin_request(Shard::Clock::duration spent = {}) {
    request_began_at_ = shard().now() - spent;
  }
  // Wraps a continuation, whose errors are about the present request again.
  template <typename Then>
  auto later(Then then) {
    return [this, request = request_, then = std::move(then)](auto&&... answer) {
      request_ = request;
      then(answer...);
    };
  }
  template <typename Then>
  void ask(QueueId queue, QueueCall call, Then then) {
    requests().ask({number_, request_began_at_, !has_commands()}, queue, std::move(call),
                   later(std::move(then)));
  }
  // The same, but an answer that the queue is gone waits up to a second for the catalog to agree.
  // A client that hears it may declare the name with other arguments.
  void ask_named(std::string name, QueueId queue, QueueCall call, ClientRequests::QueueThen then);
  // Returns nullopt unless the client may make this change; see passes().
  std::optional<PermittedCommand> permit(TopologyCommand command);
  // Calls `then` if the client may make all these changes, and asks a login backend if necessary.
  void permit_all(std::vector<TopologyCommand> commands,
                  std::function<void(std::vector<PermittedCommand>)> then);
  // Has the topology carry out the command. An error fails the channel. Otherwise `then` learns
  // whether the declared object existed. Until then, only further commands may be requested.
  void command(PermittedCommand command, std::function<void(bool existed)> then);
  void command(TopologyCommand wanted, std::function<void(bool existed)> then) {
    if (auto permitted = permit(std::move(wanted))) command(std::move(*permitted), std::move(then));
  }
  // Some of these commands have no answer yet.
  bool has_commands() const { return unanswered_commands_ != 0; }
  // Takes an auto-delete queue out of the topology. If that fails, it is tried again later. See
  // DeleteQueue::asked_at.
  void delete_unused_queue(QueueId queue, const std::string& name, ChangeLog::Time asked_at,
                           std::function<void()> then);

 private:
  bool is_out_of_reach(const CatalogQueue& queue);
  void await_deletion(const std::string& name, QueueId closed, Shard::Clock::time_point until,
                      const ClientRequests::QueueThen& then);

  ClientConnection& connection_;
  const ChannelNumber number_;
  ChannelRights rights_{connection_};
  amqp::MethodId request_;
  bool closing_ = false;
  std::uint32_t unanswered_commands_ = 0;
  Shard::Clock::time_point request_began_at_;
  std::shared_ptr<CommandChain> commands_;  // Null until the first command.
};

}  // namespace coney
