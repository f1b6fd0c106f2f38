#include "broker/config/keys/keys.h"
#include "broker/config/keys/protocol_options.h"

namespace coney {
namespace {

using namespace setting;

constexpr ValueRules kAdvertisedPort{.type = Type::kInteger, .minimum = 1, .maximum = 65'535};

constexpr ConfigKey kStreamKeys[] = {
    {.key = "stream.advertised_host",
     .section = Section::kStream,
     .help = "The host under which stream clients are told to reach this node. By default, a "
             "single node names the address that the client has reached. A node of a cluster names "
             "the address of its listener, or the host in its node name if it listens on all "
             "addresses.",
     .set = [](Draft& d, const Name&,
               const Value& v) { d.config.stream.advertised_host = v.text; }},
    {.key = "stream.advertised_port",
     .section = Section::kStream,
     .value = kAdvertisedPort,
     .help = "The port that goes with that host. By default it is the listener's port.",
     .set =
         [](Draft& d, const Name&, const Value& v) {
           d.config.stream.advertised_port = at_most_largest<std::uint16_t>(v);
         }},
    {.key = "stream.advertised_tls_host",
     .section = Section::kStream,
     .help = "The advertised host for clients with TLS. By default `stream.advertised_host` "
             "applies.",
     .set = [](Draft& d, const Name&,
               const Value& v) { d.config.stream.advertised_tls_host = v.text; }},
    {.key = "stream.advertised_tls_port",
     .section = Section::kStream,
     .value = kAdvertisedPort,
     .help = "The advertised port for clients with TLS. By default it is the TLS listener's port.",
     .set =
         [](Draft& d, const Name&, const Value& v) {
           d.config.stream.advertised_tls_port = at_most_largest<std::uint16_t>(v);
         }},
    {.key = "stream.frame_max",
     .section = Section::kStream,
     .value = {.type = Type::kBytes, .minimum = 0},
     .fallback = "1048576",
     .help = "Maximum size of a frame, as offered to stream clients; 0 means no limit.",
     .set = [](Draft& d, const Name&,
               const Value& v) { d.config.stream.frame_max = at_most_largest<std::uint32_t>(v); }},
    {.key = "stream.initial_frame_max",
     .section = Section::kStream,
     .value = {.type = Type::kBytes, .minimum = 0},
     .fallback = "8192",
     .help = "Maximum size of a frame before the login; 0 means no limit.",
     .set =
         [](Draft& d, const Name&, const Value& v) {
           d.config.stream.initial_frame_max = at_most_largest<std::uint32_t>(v);
         }},
    {.key = "stream.heartbeat",
     .section = Section::kStream,
     .value = {.type = Type::kInteger, .minimum = 0},
     .fallback = "60",
     .help = "Seconds between heartbeats, as offered to stream clients; 0 means none.",
     .set =
         [](Draft& d, const Name&, const Value& v) {
           d.config.stream.heartbeat = seconds(at_most_largest<std::uint16_t>(v));
         }},
    {.key = "stream.connection_negotiation_step_timeout",
     .section = Section::kStream,
     .value = {.type = Type::kInteger, .minimum = 0, .maximum = kUint32Max},
     .fallback = "10000",
     .help = "Milliseconds that a new client has for each step of its handshake; 0 means no limit. "
             "RabbitMQ has this setting only in `advanced.config`.",
     .coneys_own = true,
     .set = [](Draft& d, const Name&,
               const Value& v) { d.config.stream.handshake_step_timeout = timeout(v); }},
    {.key = "stream.initial_credits",
     .section = Section::kStream,
     .value = {.type = Type::kInteger, .minimum = 1},
     .fallback = "50000",
     .help = "Number of unconfirmed messages at which the broker stops reading a connection. A "
             "sub-entry batch counts as one message.",
     .set =
         [](Draft& d, const Name&, const Value& v) {
           d.config.stream.initial_credits = at_most_largest<std::uint32_t>(v);
         }},
    {.key = "stream.credits_required_for_unblocking",
     .section = Section::kStream,
     .value = {.type = Type::kInteger, .minimum = 0},
     .fallback = "12500",
     .help = "Number of those messages that have to be confirmed before the broker reads on. A "
             "value above `stream.initial_credits` means all of them.",
     .set =
         [](Draft& d, const Name&, const Value& v) {
           d.config.stream.credits_for_unblocking = at_most_largest<std::uint32_t>(v);
         }},
    {.key = "stream.max_connections",
     .section = Section::kStream,
     .value = {.type = Type::kInteger, .minimum = 0, .infinity = true},
     .fallback = "infinity",
     .help = "Maximum number of stream connections of this node.",
     .set = [](Draft& d, const Name&,
               const Value& v) { d.config.stream.max_connections = limit<std::uint64_t>(v); }},
    {.key = "stream.max_super_stream_partitions",
     .section = Section::kStream,
     .value = {.type = Type::kInteger, .minimum = 0, .infinity = true},
     .fallback = "1000",
     .help = "Maximum number of partitions with which a super stream is created.",
     .set =
         [](Draft& d, const Name&, const Value& v) {
           d.config.stream.max_super_stream_partitions = limit<std::uint64_t>(v);
         }},
    {.key = "stream.max_uncompressed_sub_entry_batch_size",
     .section = Section::kStream,
     .value = {.type = Type::kBytes, .minimum = 0},
     .fallback = "67108864",
     .help = "Maximum size of a sub-entry batch after decompression.",
     .set =
         [](Draft& d, const Name&, const Value& v) {
           d.config.stream.max_unpacked_batch_size = at_most_largest<std::uint32_t>(v);
         }},
    {.key = "stream.ssl_cert_login",
     .section = Section::kStream,
     .value = {.type = Type::kBoolean},
     .fallback = "false",
     .help = "Whether a client with a verified certificate may log in with EXTERNAL, even if "
             "`auth_mechanisms` leaves that mechanism out.",
     .set = [](Draft& d, const Name&,
               const Value& v) { d.config.stream.certificate_login = v.boolean; }},
};

}  // namespace

std::span<const ConfigKey> stream_keys() {
  static const std::vector<ConfigKey> kRows = [] {
    constexpr std::string_view kWhose = "the stream protocol";
    std::vector<ConfigKey> rows;
    add_rows<&Draft::stream, kProtocolListenerOptions>(
        rows, {.prefix = "stream.", .section = Section::kStream, .like = "mqtt.", .whose = kWhose});
    add_rows<&Draft::stream, kProtocolSocketOptions>(rows, {.prefix = "stream.tcp_listen_options.",
                                                            .section = Section::kStream,
                                                            .like = "tcp_listen_options.",
                                                            .whose = kWhose});
    rows.insert(rows.end(), std::begin(kStreamKeys), std::end(kStreamKeys));
    return rows;
  }();
  return kRows;
}

}  // namespace coney
