#pragma once
// Finds the cookie by which RabbitMQ's nodes would know each other. Reads files; called once,
// before threads.

#include <string>

#include "broker/config/conf_file.h"

namespace coney {

// Returns an empty text if there is no cookie. The data directory and the variables are always
// consulted. Erlang leaves a cookie file in the home of every user who runs it, so the files in
// $HOME and /var/lib/rabbitmq count only if `expects_cluster`.
std::string find_erlang_cookie(const std::string& data_dir, const Environment& environment,
                               bool expects_cluster);

}  // namespace coney
