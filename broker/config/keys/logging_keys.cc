#include "broker/config/keys/keys.h"
#include "broker/config/keys/setting.h"
#include "broker/config/keys/tls_options.h"

namespace coney {
namespace {

using namespace setting;

log::Level level(const Value& value) {
  return static_cast<log::Level>(value.choice);
}

template <log::Category category>
void set_level(Draft& draft, const Name&, const Value& value) {
  draft.config.log.category_level[static_cast<size_t>(category)] = level(value);
}

void set_log_file(Draft& draft, const Name&, const Value& value) {
  draft.config.log.file = value.text == "false" ? "" : value.text;
}

// The choices are in the order of their codes, followed by three synonyms.
void set_facility(Draft& draft, const Name&, const Value& value) {
  unsigned& facility = draft.config.log.syslog.facility;
  facility = static_cast<unsigned>(value.choice);
  if (value.text == "kernel") facility = 0;
  if (value.text == "logaudit") facility = 13;
  if (value.text == "logalert") facility = 14;
}

constexpr ConfigKey kLoggingKeys[] = {
    {.key = "log.console",
     .section = Section::kLogging,
     .value = {.type = Type::kBoolean},
     .fallback = "true",
     .help = "Whether to log to the console.",
     .set = [](Draft& d, const Name&, const Value& v) { d.config.log.console = v.boolean; }},
    {.key = "log.console.level",
     .section = Section::kLogging,
     .value = {.type = Type::kLogLevel},
     .help = "Minimum level for the console. It filters the lines that pass the level of their "
             "category.",
     .set = [](Draft& d, const Name&, const Value& v) { d.config.log.console_level = level(v); }},
    {.key = "log.console.stdio",
     .section = Section::kLogging,
     .value = {.type = Type::kChoice, .choices = "stdout|stderr"},
     .fallback = "stdout",
     .help = "Stream that console output is written to.",
     .set = [](Draft& d, const Name&,
               const Value& v) { d.config.log.console_to_stderr = v.choice == 1; }},
    {.key = "log.console.formatter",
     .section = Section::kLogging,
     .value = {.type = Type::kChoice, .choices = "plaintext|json"},
     .fallback = "plaintext",
     .help = "Lines of text, or one JSON object per line.",
     .set =
         [](Draft& d, const Name&, const Value& v) {
           d.config.log.console_format = static_cast<log::Format>(v.choice);
         }},
    {.key = "log.dir",
     .section = Section::kLogging,
     .fallback = "log in the data directory",
     .help = "Directory against which a relative `log.file` is resolved.",
     .set = [](Draft& d, const Name&, const Value& v) { d.log_dir = v.text; }},
    {.key = "log.file",
     .section = Section::kLogging,
     .fallback = "false",
     .help = "File to log to; `false` disables the log file. SIGHUP reopens the file, for log "
             "rotation.",
     .set = set_log_file},
    {.key = "log.file.level",
     .section = Section::kLogging,
     .value = {.type = Type::kLogLevel},
     .help = "Minimum level for the log file. It filters the lines that pass the level of their "
             "category.",
     .set = [](Draft& d, const Name&, const Value& v) { d.config.log.file_level = level(v); }},
    {.key = "log.file.formatter",
     .section = Section::kLogging,
     .value = {.type = Type::kChoice, .choices = "plaintext|json"},
     .fallback = "plaintext",
     .help = "Lines of text, or one JSON object per line.",
     .set = [](Draft& d, const Name&,
               const Value& v) { d.config.log.file_format = static_cast<log::Format>(v.choice); }},
    {.key = "log.file.rotation.size",
     .section = Section::kLogging,
     .value = {.type = Type::kBytes},
     .fallback = "0",
     .help = "Size in bytes at which the log file is rotated; 0 is no limit.",
     .set =
         [](Draft& d, const Name&, const Value& v) {
           d.config.log.rotation.bytes = static_cast<std::uint64_t>(v.integer);
         }},
    {.key = "log.file.rotation.date",
     .section = Section::kLogging,
     .value = {.may_be_empty = true},
     .help = "Local time of the rotation: `$D0` daily at midnight, `$H30` hourly, `$W0D23` on "
             "Sundays at 23:00, `$M1D0` or `$MLD0` on the first or last day of a month.",
     .set = [](Draft& d, const Name&, const Value& v) { d.log_rotation_date = v.text; }},
    {.key = "log.file.rotation.count",
     .section = Section::kLogging,
     .value = {.type = Type::kInteger, .maximum = kInt32Max},
     .fallback = "0",
     .help = "Number of rotated files to keep. With 0, a rotation deletes the log.",
     .set =
         [](Draft& d, const Name&, const Value& v) {
           d.config.log.rotation.kept_files = static_cast<std::uint32_t>(v.integer);
         }},
    {.key = "log.file.rotation.compress",
     .section = Section::kLogging,
     .value = {.type = Type::kBoolean},
     .fallback = "false",
     .help = "Whether rotated files are compressed with gzip.",
     .set = [](Draft& d, const Name&,
               const Value& v) { d.config.log.rotation.compresses = v.boolean; }},
    {.key = "log.syslog",
     .section = Section::kLogging,
     .value = {.type = Type::kBoolean},
     .fallback = "false",
     .help = "Whether to log to a syslog server. Lines are lost while it is unreachable.",
     .set = [](Draft& d, const Name&, const Value& v) { d.config.log.syslog.is_on = v.boolean; }},
    {.key = "log.syslog.level",
     .section = Section::kLogging,
     .value = {.type = Type::kLogLevel},
     .help = "Minimum level for syslog.",
     .set = [](Draft& d, const Name&, const Value& v) { d.config.log.syslog.level = level(v); }},
    {.key = "log.syslog.formatter",
     .section = Section::kLogging,
     .value = {.type = Type::kChoice, .choices = "plaintext|json"},
     .fallback = "plaintext",
     .help = "Text, or a JSON object.",
     .set =
         [](Draft& d, const Name&, const Value& v) {
           d.config.log.syslog.format = static_cast<log::Format>(v.choice);
         }},
    {.key = "log.syslog.host",
     .section = Section::kLogging,
     .fallback = "127.0.0.1",
     .help = "Name or address of the server.",
     .set = [](Draft& d, const Name&, const Value& v) { d.config.log.syslog.host = v.text; }},
    {.key = "log.syslog.ip",
     .section = Section::kLogging,
     .help = "Same as `log.syslog.host`.",
     .set = [](Draft& d, const Name&, const Value& v) { d.config.log.syslog.host = v.text; }},
    {.key = "log.syslog.port",
     .section = Section::kLogging,
     .value = {.type = Type::kInteger, .minimum = 1, .maximum = 65535},
     .fallback = "514",
     .help = "Port of the server.",
     .set =
         [](Draft& d, const Name&, const Value& v) {
           d.config.log.syslog.port = static_cast<std::uint16_t>(v.integer);
         }},
    {.key = "log.syslog.transport",
     .section = Section::kLogging,
     .value = {.type = Type::kChoice, .choices = "udp|tcp|tls|ssl"},
     .fallback = "udp",
     .help = "`ssl` is the same as `tls`.",
     .set =
         [](Draft& d, const Name&, const Value& v) {
           d.config.log.syslog.way =
               static_cast<log::SyslogConfig::Way>(std::min<std::size_t>(v.choice, 2));
         }},
    {.key = "log.syslog.protocol",
     .section = Section::kLogging,
     .value = {.type = Type::kChoice, .choices = "rfc3164|rfc5424"},
     .fallback = "rfc3164",
     .help = "Format of the header.",
     .set = [](Draft& d, const Name&,
               const Value& v) { d.config.log.syslog.is_rfc5424 = v.choice == 1; }},
    {.key = "log.syslog.identity",
     .section = Section::kLogging,
     .fallback = "rabbitmq-server",
     .help = "Name of the application in the header.",
     .set = [](Draft& d, const Name&, const Value& v) { d.config.log.syslog.identity = v.text; }},
    {.key = "log.syslog.facility",
     .section = Section::kLogging,
     .value = {.type = Type::kChoice,
               .choices = "kern|user|mail|daemon|auth|syslog|lpr|news|uucp|cron|authpriv|ftp|"
                          "ntp|audit|alert|clock|local0|local1|local2|local3|local4|local5|"
                          "local6|local7|kernel|logaudit|logalert"},
     .fallback = "daemon",
     .help = "Facility in the header.",
     .set = set_facility},
    {.key = "log.default.level",
     .section = Section::kLogging,
     .value = {.type = Type::kLogLevel},
     .fallback = "info",
     .help = "Minimum log level for categories that have no level of their own.",
     .set = set_level<log::Category::kDefault>},
    {.key = "log.connection.level",
     .section = Section::kLogging,
     .value = {.type = Type::kLogLevel},
     .help = "Minimum log level for connections and authentication.",
     .set = set_level<log::Category::kConnection>},
    {.key = "log.channel.level",
     .section = Section::kLogging,
     .value = {.type = Type::kLogLevel},
     .help = "Minimum log level for channels.",
     .set = set_level<log::Category::kChannel>},
    {.key = "log.queue.level",
     .section = Section::kLogging,
     .value = {.type = Type::kLogLevel},
     .help = "Minimum log level for queues.",
     .set = set_level<log::Category::kQueue>},
    {.key = "log.topology.level",
     .section = Section::kLogging,
     .value = {.type = Type::kLogLevel},
     .help = "Minimum log level for vhosts, users, exchanges, bindings and policies.",
     .coneys_own = true,
     .set = set_level<log::Category::kTopology>},
    {.key = "log.storage.level",
     .section = Section::kLogging,
     .value = {.type = Type::kLogLevel},
     .help = "Minimum log level for storage and recovery.",
     .coneys_own = true,
     .set = set_level<log::Category::kStorage>},
    {.key = "log.mirroring.level",
     .section = Section::kLogging,
     .value = {.type = Type::kLogLevel},
     .help = "Minimum log level for mirroring.",
     .set = set_level<log::Category::kMirroring>},
    {.key = "log.federation.level",
     .section = Section::kLogging,
     .value = {.type = Type::kLogLevel},
     .help = "Minimum log level for federation.",
     .set = set_level<log::Category::kFederation>},
    {.key = "log.shovel.level",
     .section = Section::kLogging,
     .value = {.type = Type::kLogLevel},
     .help = "Minimum log level for shovels.",
     .set = set_level<log::Category::kShovel>},
    {.key = "log.upgrade.level",
     .section = Section::kLogging,
     .value = {.type = Type::kLogLevel},
     .help = "Minimum log level for upgrades of stored data.",
     .set = set_level<log::Category::kUpgrade>},
    {.key = "log.ra.level",
     .section = Section::kLogging,
     .value = {.type = Type::kLogLevel},
     .help = "Minimum log level for Raft.",
     .set = set_level<log::Category::kRaft>},
};

}  // namespace

std::span<const ConfigKey> logging_keys() {
  static const std::vector<ConfigKey> kRows = [] {
    std::vector<ConfigKey> rows(std::begin(kLoggingKeys), std::end(kLoggingKeys));
    add_client_tls_rows<&Draft::syslog_tls>(rows, {.prefix = "log.syslog.ssl_options.",
                                                   .section = Section::kLogging,
                                                   .like = "auth_http.ssl_options.",
                                                   .whose = "the syslog server"});
    return rows;
  }();
  return kRows;
}

}  // namespace coney
