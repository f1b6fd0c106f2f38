#pragma once
// A byte stream between two threads of this process. Each end's descriptor is an eventfd that
// becomes readable when there are bytes for it, or room for its own: a write never asks to wait for
// writability.

#include <array>
#include <memory>

#include "broker/base/transport/transport.h"

namespace coney {

// Null when there are no descriptors.
std::array<std::unique_ptr<Transport>, 2> make_memory_transports();

}  // namespace coney
