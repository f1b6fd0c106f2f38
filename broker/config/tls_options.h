#pragma once
// What `ssl_options.*` and its like ask for, as TLS contexts are made from it.

#include "broker/base/transport/tls_options.h"
#include "broker/config/config.h"

namespace coney {

TlsOptions tls_options(const TlsConfig& config);

}  // namespace coney
