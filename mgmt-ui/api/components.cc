#include "mgmt-ui/api/components.h"

#include "mgmt-ui/api/alerts/reporter.h"
#include "mgmt-ui/api/replay/replays.h"

namespace coney::management {

void add_components(Components& components, const ComponentPorts& ports) {
  components.add<Replays>();
  components.add<alerts::Reporter>(ports.services, ports.directory.catalog(), ports.mailbox);
}

}  // namespace coney::management
