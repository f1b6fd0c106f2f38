// STOMP 1.2, 1.1 and 1.0. A message id contains the random id of the session, so "@@session@@" in
// an input stands for the session that the harness has logged in.

#include <array>

#include "tests/fuzz/harness/conversation.h"
#include "tests/fuzz/stomp_entry.h"

namespace coney::fuzz {
namespace {

constexpr std::string_view kStompHeartbeat = "\n";

// A body with a NUL counts as two frames, which are sent one after the other all the same.
std::size_t stomp_frame_size(std::string_view bytes) {
  if (bytes.starts_with(kStompHeartbeat)) return kStompHeartbeat.size();
  const std::size_t end = bytes.find('\0');
  return end == std::string_view::npos ? 0 : end + 1;
}

// The command stays as it is.
std::string mutate_stomp_frame(std::string_view frame, const Mutate& mutate) {
  const std::size_t line_end = frame.find('\n');
  if (line_end == std::string_view::npos || frame == kStompHeartbeat) return std::string(frame);
  const std::string_view command = frame.substr(0, line_end + 1);
  frame.remove_prefix(command.size());
  return std::string(command) + mutate(frame.substr(0, frame.size() - 1)) + '\0';
}

// Returns the id of the session.
std::string log_in_to_stomp(Conversation& conversation, const Peer& peer, unsigned version) {
  constexpr std::array kVersions{"1.2", "1.1", "1.0"};
  conversation.send_login(std::string("CONNECT\nlogin:guest\npasscode:guest\naccept-version:") +
                          kVersions[version % kVersions.size()] + "\n\n" + '\0');
  conversation.await([&peer] { return stomp_frame_size(peer.received()) != 0; });
  constexpr std::string_view kHeader = "\nsession:";
  const std::size_t header = peer.received().find(kHeader);
  amqp::fuzz::check(header != std::string_view::npos, "a client of STOMP can log in");
  const std::string_view value = peer.received().substr(header + kHeader.size());
  return std::string(value.substr(0, value.find('\n')));
}

void check_stomp_output(std::string_view received) {
  using amqp::fuzz::check;
  const stomp::fuzz::Stream output = stomp::fuzz::read_whole(received);
  // The broker adds its own headers to a message's, which may have had the most already.
  check(!output.fault || output.fault == stomp::FrameFault::kTooManyHeaders,
        "the broker sends well-formed frames");
  check(output.rest.empty(), "the broker sends whole frames");
  for (const stomp::fuzz::OwnFrame& frame : output.frames) {
    check(frame.name == "CONNECTED" || frame.name == "MESSAGE" || frame.name == "RECEIPT" ||
              frame.name == "ERROR",
          "the broker sends the frames of a server");
  }
}

void talk_stomp(Conversation& conversation, const Script& script) {
  constexpr std::string_view kPlaceholder = "@@session@@";
  const Peer& peer = conversation.connect();
  const std::string session =
      script.logs_in ? log_in_to_stomp(conversation, peer, script.version) : "";
  for (const std::string_view frame : script.frames) {
    std::string bytes(frame);
    if (const std::size_t at = bytes.find(kPlaceholder); at != std::string::npos)
      bytes.replace(at, kPlaceholder.size(), "@@" + session + "@@");
    conversation.send(bytes);
    if (frame == kStompHeartbeat) conversation.pause();
  }
  conversation.hang_up();
  check_stomp_output(peer.received());
}

}  // namespace

const Dialect kStompDialect{"stomp_connection", Port::kStomp, stomp_frame_size, mutate_stomp_frame,
                            talk_stomp};

}  // namespace coney::fuzz
