#pragma once
// The backend `internal`: the users and permissions of the catalog. It answers at once, on the
// thread that owns the catalog.

#include <string>
#include <string_view>

#include "broker/access/login/backend/backend.h"

namespace coney {

LoginAnswer log_in_internally(const Catalog& catalog, const Credentials& credentials);
bool decide_internally(const Catalog& catalog, std::string_view user, const Question& question);
// Names the permission that decide_internally() goes by.
std::string explain_internally(const Catalog& catalog, std::string_view user,
                               const Question& question);

}  // namespace coney
