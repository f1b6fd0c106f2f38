#include "broker/config/keys/keys.h"
#include "broker/config/keys/protocol_options.h"

namespace coney {
namespace {

using namespace setting;

constexpr ConfigKey kStompKeys[] = {
    {.key = "stomp.default_user",
     .section = Section::kStomp,
     .help = "The user of clients that name none. If it is not set, `anonymous_login_user` "
             "applies, which is `guest` for STOMP if it is not set either.",
     .set = [](Draft& d, const Name&, const Value& v) { d.config.stomp.default_user = v.text; }},
    {.key = "stomp.default_pass",
     .section = Section::kStomp,
     .help = "The password of `stomp.default_user`.",
     .secret = true,
     .set = [](Draft& d, const Name&,
               const Value& v) { d.config.stomp.default_password = v.text; }},
    {.key = "stomp.default_vhost",
     .section = Section::kStomp,
     .fallback = "/",
     .help = "The vhost of clients whose CONNECT frame has no `host` header.",
     .set = [](Draft& d, const Name&, const Value& v) { d.config.stomp.default_vhost = v.text; }},
    {.key = "stomp.default_topic_exchange",
     .section = Section::kStomp,
     .fallback = "amq.topic",
     .help = "The exchange behind the destinations `/topic/...`.",
     .set = [](Draft& d, const Name&, const Value& v) { d.config.stomp.topic_exchange = v.text; }},
    {.key = "stomp.default_nack_requeue",
     .section = Section::kStomp,
     .value = {.type = Type::kBoolean},
     .fallback = "true",
     .help = "Whether a NACK frame without a `requeue` header requeues the message.",
     .set = [](Draft& d, const Name&,
               const Value& v) { d.config.stomp.nack_requeues = v.boolean; }},
    {.key = "stomp.implicit_connect",
     .section = Section::kStomp,
     .value = {.type = Type::kBoolean},
     .fallback = "false",
     .help =
         "Whether a client may omit the CONNECT frame, and is then logged in as the default user.",
     .set = [](Draft& d, const Name&,
               const Value& v) { d.config.stomp.implicit_connect = v.boolean; }},
    {.key = "stomp.ssl_cert_login",
     .section = Section::kStomp,
     .value = {.type = Type::kBoolean},
     .fallback = "false",
     .help = "Whether a client with a verified certificate logs in under the name that "
             "`ssl_cert_login_from` selects.",
     .set = [](Draft& d, const Name&,
               const Value& v) { d.config.stomp.certificate_login = v.boolean; }},
    {.key = "stomp.trailing_lf",
     .section = Section::kStomp,
     .value = {.type = Type::kBoolean},
     .fallback = "true",
     .help = "Whether a line feed follows each frame. RabbitMQ has this setting only in "
             "`advanced.config`.",
     .set = [](Draft& d, const Name&,
               const Value& v) { d.config.stomp.has_trailing_line_feed = v.boolean; }},
    {.key = "stomp.hide_server_info",
     .section = Section::kStomp,
     .value = {.type = Type::kBoolean},
     .fallback = "false",
     .help = "Whether the CONNECTED frame omits the `server` header.",
     .set = [](Draft& d, const Name&,
               const Value& v) { d.config.stomp.hides_server_info = v.boolean; }},
    {.key = "stomp.login_timeout",
     .section = Section::kStomp,
     .value = {.type = Type::kInteger, .minimum = 0, .maximum = kUint32Max},
     .fallback = "10000",
     .help = "Milliseconds within which a new client has to log in; 0 means no limit.",
     .set = [](Draft& d, const Name&,
               const Value& v) { d.config.stomp.login_timeout = timeout(v); }},
    {.key = "stomp.max_frame_size",
     .section = Section::kStomp,
     .value = {.type = Type::kBytes, .minimum = 1},
     .fallback = "4194304",
     .help = "Maximum size of a frame from a client that has logged in.",
     .set =
         [](Draft& d, const Name&, const Value& v) {
           d.config.stomp.max_frame_size = at_most_largest<std::uint32_t>(v);
         }},
    {.key = "stomp.max_frame_size_unauthenticated",
     .section = Section::kStomp,
     .value = {.type = Type::kBytes, .minimum = 1},
     .fallback = "65536",
     .help = "Maximum size of a frame before the login.",
     .set =
         [](Draft& d, const Name&, const Value& v) {
           d.config.stomp.max_frame_size_before_login = at_most_largest<std::uint32_t>(v);
         }},
};

}  // namespace

std::span<const ConfigKey> stomp_keys() {
  static const std::vector<ConfigKey> kRows = [] {
    std::vector<ConfigKey> rows;
    add_rows<&Draft::stomp, kProtocolListenerOptions>(
        rows, {.prefix = "stomp.", .section = Section::kStomp, .like = "mqtt.", .whose = "STOMP"});
    add_rows<&Draft::stomp, kProtocolSocketOptions>(rows, {.prefix = "stomp.tcp_listen_options.",
                                                           .section = Section::kStomp,
                                                           .like = "tcp_listen_options.",
                                                           .whose = "STOMP"});
    rows.insert(rows.end(), std::begin(kStompKeys), std::end(kStompKeys));
    return rows;
  }();
  return kRows;
}

}  // namespace coney
