#pragma once
// Translates Erlang terms, as advanced.config has them, into the settings that they stand for, so
// that the configuration table checks them like any others. A term without such a setting gives a
// warning, or an error if it concerns access or encryption. No message repeats a value.

#include <span>

#include "broker/config/advanced/term_source.h"

namespace coney::advanced {

// Adds the sources to `files` in order. As in RabbitMQ, a term takes precedence over what `files`
// has, and a list replaces the whole list. An encrypted value may need the passphrase's file.
void add_terms(std::span<const TermSource> sources, ConfFile& files);

}  // namespace coney::advanced
