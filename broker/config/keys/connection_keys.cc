#include "broker/config/keys/keys.h"
#include "broker/config/keys/setting.h"

namespace coney {
namespace {

using namespace setting;

void set_channel_max(Draft& draft, const Name&, const Value& value) {
  draft.config.channel_max = static_cast<uint16_t>(value.integer);
}

void set_connection_max(Draft& draft, const Name&, const Value& value) {
  draft.config.connection_max = limit<uint64_t>(value);
}

void set_max_message_size(Draft& draft, const Name&, const Value& value) {
  draft.config.max_message_size = static_cast<uint32_t>(value.integer);
  draft.config.amqp10.max_message_size = draft.config.max_message_size;
}

constexpr ConfigKey kConnectionKeys[] = {
    {.key = "handshake_timeout",
     .section = Section::kConnections,
     .value = {.type = Type::kInteger, .minimum = 1, .maximum = kInt32Max, .infinity = true},
     .fallback = "10000",
     .help = "Milliseconds that a client has to send connection.open, counted from when its "
             "connection is accepted (with TLS, from the end of the TLS handshake).",
     .set = [](Draft& d, const Name&, const Value& v) { d.config.handshake_timeout = timeout(v); }},
    {.key = "heartbeat",
     .section = Section::kConnections,
     .value = {.type = Type::kInteger, .minimum = 0, .maximum = 65'535},
     .fallback = "60",
     .help =
         "Heartbeat timeout in seconds that connection.tune proposes; 0 proposes no heartbeats.",
     .set = [](Draft& d, const Name&, const Value& v) { d.config.heartbeat = seconds(v.integer); }},
    {.key = "frame_max",
     .section = Section::kConnections,
     .value = {.type = Type::kBytes, .minimum = 4'096, .maximum = kUint32Max, .zero = true},
     .fallback = "131072",
     .help = "Maximum frame size in bytes, including the frame header and the end octet; 0 means "
             "no limit.",
     .set = [](Draft& d, const Name&,
               const Value& v) { d.config.frame_max = static_cast<uint32_t>(v.integer); }},
    {.key = "initial_frame_max",
     .section = Section::kConnections,
     .value = {.type = Type::kBytes, .minimum = 4'096, .maximum = kInt32Max},
     .fallback = "8192",
     .help = "Maximum frame size in bytes before the connection is tuned.",
     .set = [](Draft& d, const Name&,
               const Value& v) { d.config.initial_frame_max = static_cast<uint32_t>(v.integer); }},
    {.key = "channel_max",
     .section = Section::kConnections,
     .value = {.type = Type::kInteger, .minimum = 0, .maximum = 65'535},
     .fallback = "2047",
     .help = "Maximum number of channels per connection; 0 means no limit.",
     .set = set_channel_max},
    {.key = "max_channels_per_connection",
     .section = Section::kConnections,
     .value = {.type = Type::kInteger, .minimum = 0, .maximum = 65'535},
     .help = "Alias of `channel_max`.",
     .set = set_channel_max},
    {.key = "channel_max_per_node",
     .section = Section::kConnections,
     .value = {.type = Type::kInteger, .infinity = true},
     .fallback = "infinity",
     .help = "Maximum number of open channels on this node.",
     .set = [](Draft& d, const Name&,
               const Value& v) { d.config.channel_max_per_node = limit<uint64_t>(v); }},
    {.key = "vhost_max",
     .section = Section::kConnections,
     .value = {.type = Type::kInteger, .infinity = true},
     .fallback = "infinity",
     .help = "Maximum number of vhosts.",
     .set = [](Draft& d, const Name&,
               const Value& v) { d.config.object_limits.vhosts = limit<uint64_t>(v); }},
    {.key = "cluster_queue_limit",
     .section = Section::kConnections,
     .value = {.type = Type::kInteger, .infinity = true},
     .fallback = "infinity",
     .help = "Maximum number of queues in the cluster.",
     .set = [](Draft& d, const Name&,
               const Value& v) { d.config.object_limits.queues = limit<uint64_t>(v); }},
    {.key = "cluster_exchange_limit",
     .section = Section::kConnections,
     .value = {.type = Type::kInteger, .infinity = true},
     .fallback = "infinity",
     .help = "Maximum number of exchanges in the cluster, including the predeclared ones.",
     .set = [](Draft& d, const Name&,
               const Value& v) { d.config.object_limits.exchanges = limit<uint64_t>(v); }},
    {.key = "connection_max",
     .section = Section::kConnections,
     .value = {.type = Type::kInteger, .infinity = true},
     .fallback = "infinity",
     .help = "Maximum number of client connections to this node.",
     .set = set_connection_max},
    {.key = "max_connections",
     .section = Section::kConnections,
     .value = {.type = Type::kInteger, .infinity = true},
     .help = "Alias of `connection_max`.",
     .set = set_connection_max},
    {.key = "consumer_max_per_channel",
     .section = Section::kConnections,
     .value = {.type = Type::kInteger, .minimum = 1, .maximum = kUint32Max, .infinity = true},
     .fallback = "infinity",
     .help = "Maximum number of consumers per channel.",
     .set = [](Draft& d, const Name&,
               const Value& v) { d.config.consumer_max_per_channel = limit<uint32_t>(v); }},
    {.key = "default_consumer_prefetch.count",
     .section = Section::kConnections,
     .value = {.type = Type::kInteger, .maximum = 65'535},
     .fallback = "0",
     .help = "Prefetch count of a channel that has not used `basic.qos`; 0 means no limit. "
             "RabbitMQ has this setting only in `advanced.config`.",
     .coneys_own = true,
     .set = [](Draft& d, const Name&,
               const Value& v) { d.config.default_prefetch = static_cast<uint16_t>(v.integer); }},
    {.key = "default_consumer_prefetch.global",
     .section = Section::kConnections,
     .value = {.type = Type::kBoolean},
     .fallback = "false",
     .help = "Whether the consumers of a channel share that count.",
     .coneys_own = true,
     .set = [](Draft& d, const Name&,
               const Value& v) { d.config.default_prefetch_is_global = v.boolean; }},
    {.key = "max_message_size",
     .section = Section::kConnections,
     .value = {.type = Type::kBytes, .minimum = 1, .maximum = 536'870'912},
     .fallback = "134217728",
     .help = "Maximum size of a message body in bytes. For AMQP 1.0 it limits the whole encoded "
             "message, and is 16 MiB if it is not set.",
     .set = set_max_message_size},
    {.key = "dead_letter.trust_publisher_headers",
     .section = Section::kConnections,
     .value = {.type = Type::kBoolean},
     .fallback = "false",
     .help =
         "Whether an x-death header that a client publishes is honoured, as in RabbitMQ 3.x. "
         "Otherwise the header is replaced when the message is dead-lettered, as in RabbitMQ 4.x.",
     .coneys_own = true,
     .set = [](Draft& d, const Name&,
               const Value& v) { d.config.trust_publisher_deaths = v.boolean; }},
};

}  // namespace

std::span<const ConfigKey> connection_keys() {
  return kConnectionKeys;
}

}  // namespace coney
