#pragma once
// A broker with the durable queue "q", for the tests of AMQP 1.0.

#include <gtest/gtest.h>

#include <atomic>
#include <optional>
#include <string>

#include "tests/integration/amqp10_client.h"
#include "tests/integration/becomes_true.h"
#include "tests/integration/broker.h"
#include "tests/integration/client.h"
#include "tests/unit/persistence/temporary_directory.h"

namespace coney::test {

class Amqp10Test : public testing::Test {
 protected:
  static constexpr std::string_view kQueue = "/queues/q";

  // The first call starts the broker with `config_`.
  std::uint16_t port() {
    if (broker_) return broker_->port();
    config_.memory_high_watermark = {1000, std::nullopt};
    ResourceProbe probe{[this] { return used_memory_.load(); },
                        [](const std::filesystem::path&) { return UINT64_MAX; }};
    broker_.emplace(config_, std::move(probe));
    old_.emplace(broker_->port());
    old_->declare("q", kDurable);
    return broker_->port();
  }
  // A client of AMQP 0-9-1.
  Client& old() {
    port();
    return *old_;
  }
  // The bodies are "0", "1" and so on.
  void fill(int count, const std::string& queue = "q") {
    Client client(port());
    client.confirm_select();
    for (int n = 0; n != count; ++n) client.publish("", queue, std::to_string(n));
    client.wait_for_confirms();
  }
  bool comes_to_hold(std::uint32_t messages) {
    return becomes_true([&] { return old().counts("q").messages == messages; });
  }
  void set_memory_alarm(bool is_on) {
    used_memory_ = is_on ? 2000 : 0;
    broker_->server().check_alarms();
  }

  TemporaryDirectory directory_;
  Config config_ = broker_config(directory_ / "data");

 private:
  std::atomic<std::uint64_t> used_memory_ = 0;
  std::optional<LocalBroker> broker_;
  std::optional<Client> old_;
};

}  // namespace coney::test
