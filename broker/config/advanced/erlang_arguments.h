#pragma once
// The arguments that RabbitMQ would pass to Erlang, such as RABBITMQ_SERVER_ADDITIONAL_ERL_ARGS.
// `-APPLICATION KEY VALUE`, `-config`, `-args_file` and the flags for TLS between nodes have an
// effect. A warning names the other flags, but never a value. Called once, before threads.

#include <string>
#include <string_view>
#include <vector>

#include "broker/config/advanced/term_source.h"

namespace coney::advanced {

struct ErlangFlag {
  std::string name;  // With its `-` or `+`.
  std::vector<std::string> values{};
};

// Blanks within quotes or brackets do not end a value. Pure.
std::vector<ErlangFlag> split_erlang_arguments(std::string_view text);

bool holds_erlang_arguments(std::string_view variable);

// `sources` has those of the configuration files, and gets the new ones in their order of
// precedence. As in RabbitMQ, an argument of `rabbit` yields to the files, and that of a plugin
// overrides them. Reads the files that the flags name.
void read_erlang_arguments(const Environment& environment, std::vector<TermSource>& sources,
                           ConfFile& files);

}  // namespace coney::advanced
