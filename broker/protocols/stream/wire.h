#pragma once
// Writes frames to a client of the stream protocol, counts their error codes, and knows the request
// that is to be answered. A connection has one such request at a time. Used on its shard.

#include <cstdint>
#include <span>
#include <string>
#include <string_view>

#include "broker/client/client_connection.h"
#include "protocols/stream/commands.h"

namespace coney::stream_protocol {

class Wire {
 public:
  explicit Wire(ClientConnection& connection) : connection_(connection) {}

  // The largest frame that the client takes.
  std::size_t frame_limit() const {
    const std::uint32_t agreed = connection_.identity().frame_max;
    return agreed == 0 ? UINT32_MAX : agreed;
  }

  template <typename Command>
  void send(const Command& command) {
    if constexpr (requires { command.code; }) count(command.code);
    write(encode(command));
  }
  // These two split the ids into frames that the client takes.
  void send_confirms(std::uint8_t publisher, std::span<const std::uint64_t> ids);
  void send_errors(std::uint8_t publisher, std::span<const std::uint64_t> ids, Code code);
  void count(Code code);

  // ---- the present request ----
  template <typename Answer>
  void await_reply(std::uint32_t correlation) {
    correlation_ = correlation;
    awaited_ = Answer::kKey;
    reply_ = [](Wire& wire, Code code) { wire.reply(Answer{.code = code}); };
  }
  bool awaits_reply() const { return reply_ != nullptr; }
  bool awaits_reply_to(Key request) const { return reply_ && awaited_ == answer_to(request); }
  // Sends an answer without values, if the request has an answer.
  void reply(Code code) {
    if (reply_) reply_(*this, code);
  }
  // Fills in the correlation id.
  template <typename Answer>
  void reply(Answer answer) {
    reply_ = nullptr;
    answer.correlation = correlation_;
    send(answer);
  }

 private:
  void write(std::string_view bytes);
  std::size_t ids_in_frame(std::size_t bytes_of_id) const;

  ClientConnection& connection_;
  std::uint32_t correlation_ = 0;
  Key awaited_{};
  void (*reply_)(Wire&, Code) = nullptr;
};

}  // namespace coney::stream_protocol
