#pragma once
// The key of a binding in paths: among those of one source and one destination it tells which.
// RabbitMQ's form: "~" for a binding without key and arguments, else the routing key quoted, and
// behind a "~" a hash of the arguments when there are any. Terraform keeps it in its state.

#include <string>
#include <string_view>

#include "persistence/definitions/records.h"

namespace coney::management {

std::string binding_key(const BindingRecord& binding);
// Also when it is the key that earlier versions gave it.
bool has_key(const BindingRecord& binding, std::string_view key);
// Ansible puts the listed key into the path without escaping it again, and Puppet sends the routing
// key, so both arrive unquoted. Such a key counts only if has_key() holds for no binding.
bool has_unquoted_key(const BindingRecord& binding, std::string_view key);

}  // namespace coney::management
