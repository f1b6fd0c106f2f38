#pragma once
// What several commands do with streams and their clients.

#include <boost/json.hpp>
#include <initializer_list>
#include <string>
#include <string_view>

#include "mgmt-ui/cli/command/command.h"

namespace coney::cli {

// The path of a stream's own route, and of those below it.
std::string stream_path(std::string_view vhost, std::string_view stream,
                        std::initializer_list<std::string_view> rest = {});

// The answer of /api/stream/VHOST/NAME/tracking. It is null if there is no such stream.
Result<boost::json::value> find_tracking(Context& context, std::string_view stream);

// Has the stream's subscribers of the stream protocol subscribe again.
Result<void> restart_subscriptions(Context& context, std::string_view vhost,
                                   std::string_view stream);

// For commands with --stream and --reference. Returns the usage error if one is missing.
std::optional<std::string> check_stream_and_reference(const Arguments& arguments);

}  // namespace coney::cli
