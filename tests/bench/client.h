#pragma once
// A blocking AMQP client for setting a run up and clearing it away: one connection, channel 1.
// Every wait has a time limit; everything unexpected is a Failure.

#include <cstdint>
#include <string>
#include <string_view>

#include "amqp/methods.h"
#include "tests/bench/failure.h"
#include "tests/bench/login.h"
#include "tests/bench/socket.h"
#include "tests/bench/uri.h"

namespace bench {

struct ClientOptions {
  std::uint16_t heartbeat = 0;
  int timeout_seconds = 30;
};

class Client : private coney::client::Handler {
 public:
  Client(const Uri& uri, const ClientOptions& options);

  // Sends a method on channel 1 and waits for its reply. Views in the reply live until the next
  // call.
  template <typename Reply, typename Method>
  Reply call(const Method& method) {
    post(method);
    return await<Reply>();
  }
  // Only puts the method behind what is to be sent; await() and flush() send it.
  template <typename Method>
  void post(const Method& method) {
    protocol_.send(1, method);
  }
  template <typename Reply>
  Reply await() {
    const auto decoded = amqp::decode_arguments<Reply>(await_method(Reply::kMethod.id.packed()));
    if (!decoded) throw Failure("{} cannot be read", Reply::kMethod.name);
    return *decoded;
  }
  void flush();
  // connection.close and its answer.
  void close();

  std::uint32_t frame_max() const { return protocol_.handshake().frame_max(); }
  // Hands the connection to an event loop; `unread` gets what came already. The client is empty
  // then.
  Socket release(std::string& unread);
  // The same for a caller that goes on with the protocol.
  std::pair<Socket, coney::client::Protocol> release();

 private:
  void on_close(const coney::client::Close& close) override;
  void on_answer(std::uint16_t channel, std::uint32_t id, std::string_view arguments) override;
  void on_message(coney::client::Message message) override;
  std::string_view await_method(std::uint32_t id);
  void take_frame();

  Socket socket_;
  coney::client::Protocol protocol_;
  std::optional<std::uint32_t> answer_id_;
  std::string answer_;
};

}  // namespace bench
