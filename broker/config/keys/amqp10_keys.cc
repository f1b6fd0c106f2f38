#include "broker/config/keys/keys.h"
#include "broker/config/keys/setting.h"

namespace coney {
namespace {

using namespace setting;

template <std::uint32_t Amqp10Config::*kField>
void set_amqp10_limit(Draft& draft, const Name& /*name*/, const Value& value) {
  draft.config.amqp10.*kField = static_cast<std::uint32_t>(value.integer);
}

constexpr ConfigKey kAmqp10Keys[] = {
    {.key = "session_max_per_connection",
     .section = Section::kAmqp10,
     .value = {.type = Type::kInteger, .minimum = 1, .maximum = 65'535},
     .fallback = "64",
     .help = "Maximum number of sessions per connection. Each session also counts against its "
             "user's limit `max-channels`.",
     .set = set_amqp10_limit<&Amqp10Config::session_max>},
    {.key = "link_max_per_session",
     .section = Section::kAmqp10,
     .value = {.type = Type::kInteger, .minimum = 1, .maximum = kUint32Max},
     .fallback = "256",
     .help = "Maximum number of links per session.",
     .set = set_amqp10_limit<&Amqp10Config::link_max>},
    {.key = "max_link_credit",
     .section = Section::kAmqp10,
     .value = {.type = Type::kInteger, .minimum = 1, .maximum = kInt32Max},
     .fallback = "170",
     .help = "Link credit that a publisher is granted, in messages. RabbitMQ has this setting "
             "only in `advanced.config`.",
     .coneys_own = true,
     .set = set_amqp10_limit<&Amqp10Config::max_link_credit>},
    {.key = "max_incoming_window",
     .section = Section::kAmqp10,
     .value = {.type = Type::kInteger, .minimum = 1, .maximum = kInt32Max},
     .fallback = "400",
     .help = "Incoming window of a session, in transfer frames. RabbitMQ has this setting only in "
             "`advanced.config`.",
     .coneys_own = true,
     .set = set_amqp10_limit<&Amqp10Config::max_incoming_window>},
    {.key = "deprecated_features.permit.amqp_address_v1",
     .section = Section::kAmqp10,
     .value = {.type = Type::kBoolean},
     .fallback = "true",
     .help = "Whether links may use the addresses of RabbitMQ 3, such as `/queue/orders` or a bare "
             "name. RabbitMQ 4.3 refuses them by default.",
     .set = [](Draft& d, const Name&,
               const Value& v) { d.config.amqp10.permits_old_addresses = v.boolean; }},
    {.key = "amqp10.unwrap_values",
     .section = Section::kAmqp10,
     .value = {.type = Type::kBoolean},
     .fallback = "false",
     .help = "Whether a body that is one string or binary value reaches consumers of other "
             "protocols as plain bytes. Otherwise it keeps its AMQP 1.0 encoding, as in RabbitMQ.",
     .coneys_own = true,
     .set = [](Draft& d, const Name&,
               const Value& v) { d.config.amqp10.unwraps_values = v.boolean; }},
};

}  // namespace

std::span<const ConfigKey> amqp10_keys() {
  return kAmqp10Keys;
}

}  // namespace coney
