#pragma once
// The backend `http`, which asks a web application as RabbitMQ's rabbit_auth_backend_http does.

#include <memory>
#include <string_view>

#include "broker/access/login/backend/backend.h"
#include "broker/base/transport/setup_error.h"
#include "broker/config/login_config.h"

namespace coney {

SetupResult<std::shared_ptr<Backend>> open_http_backend(const HttpBackendConfig& config);

// Reads the body of a reply: `allow` with optional tags, or `deny` with an optional reason. The
// reason is in Verdict::for_client. Any other body is a failure. Pure.
LoginAnswer read_http_answer(std::string_view body);

}  // namespace coney
