#pragma once

namespace coney::sim::os {

// Loads OpenSSL, and has it take its random bytes from the simulation. Call it before any run.
void prepare_openssl();

}  // namespace coney::sim::os
