#pragma once
// Decrypts what RabbitMQ's `rabbitmqctl encode` and `encrypt_conf_value` print: in base64, a salt
// of 16 bytes for PBKDF2, the initialization vector, and a padded Erlang term. It may read the file
// with the passphrase.

#include <string_view>

#include "broker/base/erlang/term.h"
#include "broker/base/transport/setup_error.h"

namespace coney::advanced {

// `decoder` is the term `config_entry_decoder`, with `passphrase`, and maybe `cipher`, `hash` and
// `iterations`.
SetupResult<erlang::Term> decrypt_value(std::string_view base64, const erlang::Term& decoder);

}  // namespace coney::advanced
