#pragma once
// What would keep a broker from starting with a configuration that reads well: files, certificates,
// addresses, login backends, definitions. Nothing is changed, and a broker may be running with it.

#include "broker/config/loader/config_loader.h"

namespace coney {

// Adds errors, and warnings of ports that are in use, with the place of the key that each is about.
// REQUIRES: loaded.ok().
void check_start(LoadedConfig& loaded);

}  // namespace coney
