#pragma once
// The last step of loading: what several keys say about one thing is put together, and what does
// not go together is found. Called once, before threads.

#include "broker/config/config_key.h"
#include "broker/config/loader/config_loader.h"

namespace coney {

// Fills in `loaded.config` from the draft and adds what is wrong, with the place of the key.
// REQUIRES: `loaded.settings` is complete.
void finish_config(ConfigDraft&& draft, const Environment& environment, LoadedConfig& loaded);

}  // namespace coney
