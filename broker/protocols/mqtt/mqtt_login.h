#pragma once
// Takes a client from its CONNECT into its vhost. Used on the connection's shard.

#include <functional>
#include <optional>
#include <string>

#include "broker/base/transport/transport.h"
#include "broker/client/admission.h"
#include "broker/protocols/mqtt/compatibility.h"
#include "protocols/mqtt/client_packets.h"

namespace coney {

class MqttLogin {
 public:
  struct Refusal {
    mqtt::Reason reason{};
    std::string text;  // For the log.
  };
  using Then = std::function<void(std::optional<Refusal>)>;

  // Copies the packet. The identity and `http_login`, which may be null, outlive this object.
  MqttLogin(const mqtt::Packet& packet, Admission::Environment environment,
            ConnectionIdentity& identity, const HttpLogin* http_login);
  MqttLogin(const MqttLogin&) = delete;
  MqttLogin& operator=(const MqttLogin&) = delete;

  const mqtt::Connect& connect() const { return connect_; }
  const mqtt::MaybeFault& fault() const { return fault_; }

  // Fills in the identity. `then` may be called at once. Without a refusal, the connection counts
  // against its limits. REQUIRES: there is no fault.
  void run(Then then);

 private:
  const Config& config() const { return admission_.environment().config; }
  void describe_client();
  std::optional<Refusal> check_client_id() const;
  // Sets the vhost and the mechanism too. Returns why there are no credentials otherwise.
  std::optional<std::string> find_credentials(Credentials& into);
  std::optional<std::string> mapped_vhost(std::string_view parameter, std::string_view key) const;
  void enter_vhost(const Admission::Result& login);

  const MqttHabits habits_;
  const std::string body_;
  mqtt::Connect connect_;
  mqtt::MaybeFault fault_;
  Admission admission_;
  ConnectionIdentity& identity_;
  const HttpLogin* http_login_;
  std::string vhost_;
  Then then_;
};

}  // namespace coney
