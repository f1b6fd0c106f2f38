#include "mgmt-ui/node/components.h"

#include "broker/server/server.h"
#include "broker/shard/server_context.h"
#include "mgmt-ui/features/alerts/reporter.h"
#include "mgmt-ui/features/backup/exports.h"
#include "mgmt-ui/features/backup/scheduler.h"
#include "mgmt-ui/features/findings/watches.h"
#include "mgmt-ui/features/messages/replay/replays.h"
#include "mgmt-ui/features/messages/search/search_pace.h"
#include "mgmt-ui/features/messages/watch/watches.h"
#include "mgmt-ui/features/moving/client_watch.h"
#include "mgmt-ui/views/directory/directory.h"

namespace coney::management {

void add_components(Components& components, const ComponentPorts& ports) {
  components.add<backup::Exports>(ports.services, ports.mailbox);
  components.add<backup::Scheduler>(
      ports.services, ports.directory.catalog(), ports.mailbox,
      [&server = ports.server] { return server.resources().disk_free_limit; });
  findings::add_watches(components, ports.services, ports.directory.catalog());
  components.add<Replays>();
  components.add<alerts::Reporter>(ports.services, ports.directory.catalog(), ports.mailbox);
  components.add<watch::Watches>(ports.services, ports.directory.catalog(),
                                 ports.server.context().shards);
  components.add<SearchPace>();
  auto& rabbit = components.add<moving_in::RabbitApi>(ports.mailbox);
  components.add<moving_in::ClientWatch>(ports.services, ports.directory.catalog(), rabbit);
}

}  // namespace coney::management
