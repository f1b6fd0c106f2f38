#pragma once
// Finds the client behind trusted proxies, by X-Forwarded-For and Forwarded (RFC 7239). Pure.

#include <span>

#include "broker/config/config.h"
#include "mgmt-ui/base/http/request.h"

namespace coney::management {

// Returns the request's own peer unless that is in a `trusted` network and names a client.
Peer forwarded_client(const Request& request, std::span<const Network> trusted);

}  // namespace coney::management
