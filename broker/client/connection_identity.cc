#include "broker/client/connection_identity.h"

#include "amqp/table.h"
#include "broker/model/trace/broker_event.h"

namespace coney {

std::string ConnectionIdentity::title() const {
  constexpr std::size_t kLongest = 200;
  const amqp::Value* given =
      client_properties ? client_properties->find("connection_name") : nullptr;
  const std::string* own = given ? given->as_string() : nullptr;
  return own && !own->empty() ? name + " - " + own->substr(0, kLongest) : name;
}

bool ConnectionIdentity::is_broker() const {
  return is_direct && user == kInternalUser;
}

}  // namespace coney
