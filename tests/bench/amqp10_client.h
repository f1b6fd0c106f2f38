#pragma once
// A blocking client that opens a connection of AMQP 1.0, and then hands it to an event loop. Every
// wait has a time limit, and everything unexpected is a Failure.

#include <cstdint>
#include <string>
#include <string_view>

#include "tests/bench/client.h"

namespace bench {

class Amqp10Client {
 public:
  // Logs in with SASL PLAIN, and waits for the broker's open.
  Amqp10Client(const Uri& uri, const ClientOptions& options);

  std::uint32_t frame_max() const { return frame_max_; }
  // Sends the frames, whose answers the new owner reads behind `unread`.
  Socket release(std::string_view frames, std::string& unread);

 private:
  void exchange_header(std::string_view header);
  // The views in the result live until the next call.
  template <typename Performative>
  Performative await();

  Socket socket_;
  std::string input_, frame_;
  std::uint32_t frame_max_ = 0;
};

}  // namespace bench
