#pragma once
// The backend `ldap`: a bind checks the password, and queries decide on tags and permissions, as in
// RabbitMQ's rabbit_auth_backend_ldap.

#include <memory>

#include "broker/access/login/backend/backend.h"
#include "broker/base/transport/setup_error.h"
#include "broker/config/login_config.h"

namespace coney {

// Fails for a query that is not understood, because ignoring it would grant everything.
SetupResult<std::shared_ptr<Backend>> open_ldap_backend(const LdapConfig& config);

}  // namespace coney
