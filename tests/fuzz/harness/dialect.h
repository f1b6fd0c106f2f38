#pragma once
// What the harness has to know of a protocol, and the format of an input.
//
// The first byte of an input has flags. With bit 0, the harness logs the client in. With bit 1, the
// client is on the neighbour's shard. The other bits choose a version of the protocol. The second
// byte is the size of the pieces in which the client sends, and 0 stands for 4096. The rest is what
// the client sends. At a heartbeat it lets the broker catch up, so that its later frames can
// acknowledge deliveries.

#include <cstddef>
#include <functional>
#include <string>
#include <string_view>
#include <vector>

#include "tests/fuzz/harness/small_broker.h"

namespace coney::fuzz {

class Conversation;

inline constexpr std::size_t kInputHead = 2;

struct Script {
  bool logs_in = false;  // The frames follow a login.
  unsigned version = 0;
  std::vector<std::string_view> frames;
};

// Returns the bytes with a random change.
using Mutate = std::function<std::string(std::string_view bytes)>;

struct Dialect {
  std::string_view name;  // Of the fuzzer, and of the folder of its seeds.
  Port port{};
  // Returns the size of the frame that the bytes begin with, or 0 if it is incomplete or malformed.
  std::size_t (*frame_size)(std::string_view bytes) = nullptr;
  // Changes the contents of a whole frame, and returns a whole frame.
  std::string (*mutate_frame)(std::string_view frame, const Mutate& mutate) = nullptr;
  // Sends the script, hangs up, and checks all that the broker has sent.
  void (*talk)(Conversation& conversation, const Script& script) = nullptr;

  // The last part may be no whole frame.
  std::vector<std::string_view> split(std::string_view bytes) const {
    std::vector<std::string_view> frames;
    for (; !bytes.empty(); bytes.remove_prefix(frames.back().size())) {
      const std::size_t size = frame_size(bytes);
      frames.push_back(size == 0 ? bytes : bytes.substr(0, size));
    }
    return frames;
  }
};

extern const Dialect kAmqp091Dialect, kAmqp10Dialect, kMqttDialect, kStompDialect, kStreamDialect;

}  // namespace coney::fuzz
