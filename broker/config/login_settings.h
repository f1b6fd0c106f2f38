#pragma once
// Makes the LoginConfig from the values that keys/login_keys.cc has collected. Pure.

#include <functional>
#include <string>

#include "broker/config/config_key.h"

namespace coney {

// Is told the beginning of the key that a fault is about, and a sentence.
using ReportFault = std::function<void(const std::string& key, std::string message)>;

// Only the settings of backends that are in use can be at fault.
LoginConfig read_login_settings(const ConfigDraft& draft, const ReportFault& fail,
                                const ReportFault& warn);

// Whether a fault in this key stops the start. It does not for a backend that is not in use, nor
// for the dashboard's OAuth login, which lets nobody in whom the backend refuses.
bool is_essential(const LoginConfig& config, std::string_view key);

}  // namespace coney
