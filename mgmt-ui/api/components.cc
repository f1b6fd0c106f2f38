#include "mgmt-ui/api/components.h"

#include "mgmt-ui/api/replay/replays.h"

namespace coney::management {

void add_components(Components& components, [[maybe_unused]] const ComponentPorts& ports) {
  components.add<Replays>();
}

}  // namespace coney::management
