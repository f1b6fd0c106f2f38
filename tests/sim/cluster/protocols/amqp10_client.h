#pragma once
// An AMQP 1.0 connection with one session. While the run is busy it may have small frames and a
// small session window. The run fails if the broker exceeds a limit that the client has set, or
// reports a wrong count.

#include "tests/client/amqp10.h"
#include "tests/sim/cluster/world.h"

namespace coney::sim::cluster {

namespace v10 = coney::client::v10;

class Amqp10Client : public Connection {
 public:
  Amqp10Client(World& world, Node& node, std::uint64_t seed);

  void close();
  // These two use the management link, and wait for its answer.
  void declare(const Queue& queue);
  void bind(const Queue& queue, const std::string& exchange);
  Time excused_until() const override;

 protected:
  bool is_busy() const { return now() < world_.busy_until; }
  // Narrows or shuts the session window for a while.
  void narrow_window(std::uint32_t transfers, Time until);
  // Throws Closed with the code that AMQP 0-9-1 has for the frame's error.
  [[noreturn]] void end_by(const v10::Frame& frame);
  virtual void handle(const v10::Frame& /*frame*/) {}
  // Runs whenever all frames that have come are handled.
  virtual void steer();

  World& world_;
  Dice dice_;
  const v10::Options options_;
  v10::Protocol protocol_;

 private:
  std::string& output() override { return protocol_.output(); }
  void add_input(std::string_view bytes) override { protocol_.receive(bytes); }
  bool take_frame() override;
  void manage(std::string_view method, const std::string& path, const v10::Entries& fields);

  std::pair<v10::Link*, v10::Link*> management_{};
  Time next_heartbeat_, narrow_until_{};
  Time shut_at_{};  // The last look at which a management request has waited for the window.
  bool is_closing_ = false, is_closed_ = false;
};

}  // namespace coney::sim::cluster
