#include "broker/access/login/claimed_user.h"

namespace coney {

std::optional<ProtocolError> check_claimed_user(const Catalog& catalog, const Principal& publisher,
                                                const amqp::PropertyList& properties) {
  if (!properties.user_id || *properties.user_id == publisher.name ||
      publisher.has_tag(catalog, "impersonator")) {
    return std::nullopt;
  }
  std::string text = "user_id property set to '";
  text.append(*properties.user_id).append("' but authenticated user was '");
  text.append(publisher.name).append("'");
  return channel_error(ReplyCode::kPreconditionFailed, std::move(text));
}

}  // namespace coney
