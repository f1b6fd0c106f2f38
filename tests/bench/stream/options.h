#pragma once
// The command line of coney-stream-bench.

#include <cstdint>
#include <string>
#include <vector>

namespace bench::stream {

struct Node {
  std::string host = "127.0.0.1";
  std::uint32_t port = 5552;
};

struct Target {
  Node node;  // It is asked where the stream's leader and followers are.
  std::string user = "guest";
  std::string password = "guest";
  std::string stream = "coney-bench";
  std::vector<int> pids;  // The broker's processes.
  int timeout_seconds = 30;
};

struct CreateOptions {
  std::vector<std::string> arguments;  // KEY=VALUE.
  std::size_t followers = 0;
};

struct PublishOptions {
  std::size_t body_size = 100;
  std::size_t messages_per_frame = 100;
  std::uint64_t window = 10'000;  // The most unconfirmed messages.
  std::uint64_t first_number = 0;
  std::uint64_t max_bytes = 1'000'000'000;
  double seconds = 2;
};

struct ReadOptions {
  std::uint64_t messages = 0;
  std::uint16_t credit = 20;  // In chunks.
  double seconds = 2;
};

}  // namespace bench::stream
