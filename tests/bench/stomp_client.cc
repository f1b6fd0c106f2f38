#include "tests/bench/stomp_client.h"

#include "protocols/stomp/frame_writer.h"

namespace bench {

Socket open_stomp(const Uri& uri, const ClientOptions& options, std::string_view frames) {
  Socket socket = connect_to(resolve(uri));
  socket.set_timeout(options.timeout_seconds);
  socket.send_all(stomp::encode_frame(
      "CONNECT", {{"accept-version", "1.2"},
                  {"host", uri.vhost},
                  {"login", uri.user},
                  {"passcode", uri.password},
                  {"heart-beat", fmt::format("{0},{0}", options.heartbeat * 1000)}}));
  std::string answer;
  while (answer.find('\0') == std::string::npos) socket.receive_more(answer);
  if (!answer.starts_with("CONNECTED\n"))
    throw Failure("the broker answered STOMP's CONNECT with {:?}", answer);
  socket.send_all(frames);
  socket.set_non_blocking();
  return socket;
}

}  // namespace bench
