#pragma once
// A blocking AMQP 1.0 client with one session, for tests. What it sends is buffered until it waits.
// Frames that come meanwhile are kept, and decoded views live as long as the client. Whatever goes
// wrong is thrown: Amqp10Ended if the broker ends what the client waits on, and otherwise
// std::runtime_error, also when nothing comes for ten seconds.

#include <cstdint>
#include <deque>
#include <functional>
#include <memory>
#include <optional>
#include <stdexcept>
#include <string>
#include <string_view>
#include <vector>

#include "tests/client/amqp10.h"
#include "tests/integration/stream.h"

namespace coney::test {

namespace v10 = client::v10;

class Amqp10Ended : public std::runtime_error {
 public:
  // `how` is "sasl", "detach", "end", "close" or "socket", and then the condition if there is one:
  // "detach amqp:not-found".
  Amqp10Ended(const std::string& its_how, std::string_view description)
      : std::runtime_error(its_how + ": " + std::string(description)), how(its_how) {}
  std::string how;
};

// Returns Amqp10Ended::how, or "nothing" if `act` returns.
std::string ending_of(const std::function<void()>& act);

class Amqp10Client {
 public:
  // These wait until the session has begun.
  explicit Amqp10Client(std::uint16_t port, v10::Options options = {});
  explicit Amqp10Client(std::unique_ptr<Stream> stream, v10::Options options = {});

  // For all that does not wait, such as grant(), settle() and send_frame().
  v10::Protocol& protocol() { return protocol_; }
  v10::Protocol* operator->() { return &protocol_; }
  void write_out();

  // Waits until the link has credit. Without an address, each message names its own in `to`.
  v10::Link& sender(std::optional<std::string_view> address, const v10::LinkOptions& options = {});
  // Waits until the link is attached, and then grants the credit.
  v10::Link& receiver(const amqp10::Source& source, std::uint32_t credit = 0,
                      const v10::LinkOptions& options = {});
  void detach(v10::Link& link);
  void close();

  // Returns the outcome, such as "accepted" or "rejected amqp:not-found".
  std::string publish(v10::Link& link, const v10::Message& message,
                      const v10::SendOptions& options = {});
  std::string await_outcome(std::uint32_t delivery_id);
  v10::Delivery take(v10::Link& link);
  // These two set the credit, and return the broker's answer.
  amqp10::Flow echo(v10::Link& link, std::uint32_t credit);
  amqp10::Flow drain(v10::Link& link, std::uint32_t credit);
  // Waits until the broker has handled all earlier frames of the session.
  void flush();
  // Returns the answer, whose subject is the status.
  v10::Delivery manage(std::string_view method, std::string_view path,
                       const v10::Entries& fields = {});

  // Takes the first frame of this kind, and of this link if one is given.
  template <typename Performative>
  Performative await(const v10::Link* link = nullptr) {
    const auto fits = [link](const v10::Frame& frame) {
      return frame.is<Performative>() && (!link || frame.link == link);
    };
    return await_frame(fits, link).template as<Performative>();
  }
  v10::Frame await_frame(const std::function<bool(const v10::Frame&)>& fits,
                         const v10::Link* link = nullptr);
  // Also throws if the broker detaches `link`.
  void await_condition(const std::function<bool()>& holds, const v10::Link* link = nullptr);
  // Waits until the broker detaches a link or ends more. Returns Amqp10Ended::how.
  std::string await_ending();

 private:
  void read_frame();

  std::unique_ptr<Stream> stream_;
  v10::Protocol protocol_;
  std::deque<v10::Frame> kept_;    // No call has taken these. Transfers are not among them.
  std::vector<v10::Frame> taken_;  // They keep views alive.
  std::optional<v10::Frame> ending_;
  std::pair<v10::Link*, v10::Link*> management_{};
};

}  // namespace coney::test
