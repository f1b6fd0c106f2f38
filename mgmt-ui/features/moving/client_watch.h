#pragma once
// The tasks of a move do not see RabbitMQ's connections. So one node asks for them every second,
// and keeps kClientsParameter up to date. Used by the management's thread.

#include "mgmt-ui/features/moving/rabbit_api.h"
#include "mgmt-ui/views/services/services.h"

namespace coney::management::moving_in {

class ClientWatch final : public Component {
 public:
  // The arguments outlive it.
  ClientWatch(Services& services, const Catalog& catalog, RabbitApi& rabbit)
      : services_(services), catalog_(catalog), rabbit_(rabbit) {}
  void tick() override;

 private:
  bool has_duty() const;
  void hear(const Remote& remote);
  void note(bool has_clients);

  Services& services_;
  const Catalog& catalog_;
  RabbitApi& rabbit_;
  std::uint64_t quiet_answers_ = 0;
  bool is_busy_ = false;
};

}  // namespace coney::management::moving_in
