#pragma once
// The client's side of an AMQP 1.0 session on channel 0, whose links either all send or all
// receive. It reads the broker's frames, and throws Failure at any error or end. Pure.

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "protocols/amqp10/frame.h"
#include "tests/bench/confirm_window.h"
#include "tests/bench/shared_load.h"

namespace bench {

// The largest frame that the broker may send.
inline constexpr std::uint32_t kAmqp10FrameSize = 131'072;

// One link that sends. Each message is one frame, and its delivery id is its number from 0 on.
class Amqp10Sender {
 public:
  // The frames begin and attach. Without an address, each message names its own.
  static std::string opening(const std::optional<std::string>& address, bool is_settled);

  // Returns the size of the whole frames at the beginning of `bytes`. In `window`, a message's tag
  // is its delivery id plus 1.
  std::size_t scan(std::string_view bytes, ConfirmWindow& window, Counters& counters);
  // How many messages may follow the first `sent` ones, by link credit and by the session's window.
  std::int64_t allowance(std::uint64_t sent) const;

 private:
  std::uint32_t link_limit_ = 0, session_limit_ = 0;
};

struct Amqp10Habits {
  std::uint32_t credit = 0;     // Of each link. It is renewed when half of it is used.
  std::uint32_t ack_every = 0;  // One disposition accepts so many deliveries; 0: they are settled.
};

class Amqp10Receiver {
 public:
  explicit Amqp10Receiver(const Amqp10Habits& habits);

  // The frames begin and attach, with a link for each queue.
  std::string opening(const std::vector<std::string>& queues) const;
  // Returns the size of the whole frames at the beginning of `bytes`. Appends dispositions and
  // flows to `output`, and adds the complete messages to `delivered`.
  std::size_t scan(std::string_view bytes, std::string& output, std::uint64_t& delivered);

 private:
  struct Link {
    std::uint32_t handle = 0;  // The client's.
    std::uint32_t delivery_count = 0;
    std::uint32_t used = 0;  // Of its credit.
  };

  void take_attach(const amqp10::Value& fields);
  // Returns whether it completes a message.
  bool take_transfer(const amqp10::Value& fields, std::string& output);
  void accept(std::string& output);
  void renew_credit(Link& link, std::string& output) const;

  Amqp10Habits habits_;
  std::string disposition_;  // accept() fills in the ids.
  std::size_t first_at_ = 0, last_at_ = 0;
  std::map<std::uint32_t, Link> links_;  // By the broker's handle.
  std::uint32_t next_incoming_id_ = 0;
  std::uint32_t delivery_id_ = 0;  // Of the last transfer that had one.
  std::uint32_t unaccepted_ = 0;
};

}  // namespace bench
