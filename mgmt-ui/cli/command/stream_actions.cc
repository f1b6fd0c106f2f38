#include "mgmt-ui/cli/command/stream_actions.h"

#include "mgmt-ui/base/http/request.h"

namespace coney::cli {

std::string stream_path(std::string_view vhost, std::string_view stream,
                        std::initializer_list<std::string_view> rest) {
  std::string path = api_path({"coney", "streams", vhost, stream});
  for (const std::string_view part : rest) path += "/" + management::percent_encode(part);
  return path;
}

Result<boost::json::value> find_tracking(Context& context, std::string_view stream) {
  return context.node.find(api_path({"stream", context.vhost(), stream, "tracking"}));
}

Result<void> restart_subscriptions(Context& context, std::string_view vhost,
                                   std::string_view stream) {
  const auto done =
      context.node.post(stream_path(vhost, stream, {"restart"}), boost::json::object());
  if (!done) return done.error();
  return {};
}

std::optional<std::string> check_stream_and_reference(const Arguments& arguments) {
  const bool has_both =
      !arguments.text_or("stream", "").empty() && !arguments.text_or("reference", "").empty();
  if (has_both) return std::nullopt;
  return "Not enough arguments: --stream and --reference are required.";
}

}  // namespace coney::cli
