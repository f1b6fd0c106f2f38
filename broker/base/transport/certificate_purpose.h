#pragma once

#include <string>

namespace coney {

// Whether the first certificate of this PEM file forbids its use by a TLS client. Returns false if
// the file cannot be read. Any thread.
bool is_only_for_servers(const std::string& certificate_file);

}  // namespace coney
