#pragma once
// Identifies credentials in a cache without keeping the password. The digest is salted for each
// process. Any thread.

#include <string>

#include "broker/access/login/backend/backend.h"

namespace coney {

std::string digest_of(const Credentials& credentials);

}  // namespace coney
