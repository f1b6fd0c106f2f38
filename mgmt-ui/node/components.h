#pragma once
// The list of the management's components.

#include "mgmt-ui/views/services/component.h"

namespace coney {
class Server;
}

namespace coney::management {

class Directory;
class Mailbox;
class Services;

// Everything here outlives the components.
struct ComponentPorts {
  Services& services;
  const Directory& directory;
  Server& server;
  Mailbox& mailbox;  // Other threads reach the management's thread through it.
};

// Is called before the management's thread starts, so the directory may still be empty.
void add_components(Components& components, const ComponentPorts& ports);

}  // namespace coney::management
