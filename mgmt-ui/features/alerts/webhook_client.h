#pragma once
// Posts to webhooks on threads of its own, so that a slow target holds up nothing else. It trusts
// the system's certificate authorities, and follows no redirect. Used by the management's thread.

#include "broker/access/login/workers.h"
#include "mgmt-ui/base/work/mailbox.h"
#include "mgmt-ui/features/alerts/posted.h"
#include "mgmt-ui/features/alerts/target.h"

namespace coney::management::alerts {

using ThenPosted = std::function<void(Posted)>;

class WebhookClient {
 public:
  explicit WebhookClient(Mailbox& mailbox) : mailbox_(mailbox) {}

  // Calls `then` later, on the management's thread. A request may take ten seconds.
  void post(const Target& target, std::string body, ThenPosted then);

 private:
  Mailbox& mailbox_;
  // Each target has one request under way, and may be tested meanwhile.
  Workers workers_{"coney-alerts", {.threads = 2 * kMostTargets, .waiting = 2 * kMostTargets}};
};

}  // namespace coney::management::alerts
