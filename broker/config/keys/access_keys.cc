#include "broker/config/keys/keys.h"
#include "broker/config/keys/setting.h"
#include "broker/config/keys/tls_options.h"

namespace coney {
namespace {

using namespace setting;

void set_load_definitions(Draft& draft, const Name&, const Value& value) {
  draft.config.load_definitions = value.text;
}

constexpr ConfigKey kAccessKeys[] = {
    {.key = "auth_mechanisms.$n",
     .section = Section::kAccess,
     .value = {.type = Type::kChoice,
               .choices = "PLAIN|AMQPLAIN|EXTERNAL|ANONYMOUS|RABBIT-CR-DEMO"},
     .fallback = "PLAIN, AMQPLAIN",
     .help =
         "SASL mechanisms to offer, one per key. If none is set, AMQP 1.0 also offers ANONYMOUS.",
     .set = [](Draft& d, const Name& n, const Value& v) { d.auth_mechanisms[n] = v.text; }},
    {.key = "anonymous_login_user",
     .section = Section::kAccess,
     .help = "User that the ANONYMOUS mechanism, and MQTT and STOMP clients without credentials, "
             "log in as; `none` refuses them all. If it is not set, ANONYMOUS is refused in AMQP "
             "0-9-1, "
             "and clients of the other protocols log in as `guest`.",
     .set =
         [](Draft& d, const Name&, const Value& v) {
           d.config.user_without_login = d.config.anonymous_user = v.text == "none" ? "" : v.text;
         }},
    {.key = "anonymous_login_pass",
     .section = Section::kAccess,
     .fallback = "guest",
     .help = "Password of `anonymous_login_user`. It is checked at each anonymous login.",
     .secret = true,
     .set = [](Draft& d, const Name&, const Value& v) { d.config.anonymous_password = v.text; }},
    {.key = "password_hashing_module",
     .section = Section::kAccess,
     .fallback = "rabbit_password_hashing_sha256",
     .help = "Algorithm for new passwords, and for imported hashes that name none: "
             "`rabbit_password_hashing_` with `sha256`, `sha512` or `md5`.",
     .set = [](Draft& d, const Name&, const Value& v) { d.password_hashing = v.text; }},
    {.key = "credential_validator.validation_backend",
     .section = Section::kAccess,
     .value = {.type = Type::kChoice,
               .choices = "rabbit_credential_validator_accept_everything|"
                          "rabbit_credential_validator_min_password_length|"
                          "rabbit_credential_validator_password_regexp"},
     .fallback = "rabbit_credential_validator_accept_everything",
     .help = "Rule for new passwords. It cannot apply to a password that is given as a hash.",
     .set =
         [](Draft& d, const Name&, const Value& v) {
           d.config.passwords.check = static_cast<PasswordRules::Check>(v.choice);
         }},
    {.key = "credential_validator.min_length",
     .section = Section::kAccess,
     .value = {.type = Type::kInteger, .maximum = kInt32Max},
     .fallback = "12",
     .help = "Least number of bytes, for the rule `min_password_length`.",
     .set =
         [](Draft& d, const Name&, const Value& v) {
           d.config.passwords.least_bytes = static_cast<std::size_t>(v.integer);
         }},
    {.key = "credential_validator.regexp",
     .section = Section::kAccess,
     .value = {.type = Type::kPattern},
     .help = "Regular expression that is searched for in the password, for the rule "
             "`password_regexp`.",
     .set = [](Draft& d, const Name&, const Value& v) { d.config.passwords.pattern = v.text; }},
    {.key = "loopback_users.$user",
     .section = Section::kAccess,
     .value = {.type = Type::kBoolean},
     .fallback = "true for guest",
     .help = "Whether this user may connect only over the loopback interface. This applies to "
             "`guest` unless you set `loopback_users.guest = false`.",
     .set = [](Draft& d, const Name& n, const Value& v) { d.loopback_users[n] = v.boolean; }},
    {.key = "loopback_users",
     .section = Section::kAccess,
     .value = {.type = Type::kChoice, .choices = "none"},
     .help = "`none`: every user may connect from anywhere.",
     .set = [](Draft& d, const Name&, const Value&) { d.no_loopback_users = true; }},
};

constexpr ConfigKey kDefinitionKeys[] = {
    {.key = "default_vhost",
     .section = Section::kDefinitions,
     .fallback = "/",
     .help = "Vhost that is created when the data directory is empty.",
     .set = [](Draft& d, const Name&, const Value& v) { d.config.defaults.vhost = v.text; }},
    {.key = "default_user",
     .section = Section::kDefinitions,
     .fallback = "guest",
     .help = "User that is created when the data directory is empty.",
     .set = [](Draft& d, const Name&, const Value& v) { d.config.defaults.user = v.text; }},
    {.key = "default_pass",
     .section = Section::kDefinitions,
     .fallback = "guest",
     .help = "Password of `default_user`.",
     .secret = true,
     .set = [](Draft& d, const Name&, const Value& v) { d.config.defaults.password = v.text; }},
    {.key = "default_user_tags.$tag",
     .section = Section::kDefinitions,
     .value = {.type = Type::kBoolean},
     .fallback = "true for administrator",
     .help = "Tags of `default_user`. Setting any of these keys replaces the default tag "
             "`administrator`.",
     .set = [](Draft& d, const Name& n, const Value& v) { d.user_tags[n] = v.boolean; }},
    {.key = "default_permissions.configure",
     .section = Section::kDefinitions,
     .value = {.type = Type::kPattern},
     .fallback = ".*",
     .help = "Configure permission of `default_user` in `default_vhost`.",
     .set = [](Draft& d, const Name&, const Value& v) { d.config.defaults.configure = v.text; }},
    {.key = "default_permissions.write",
     .section = Section::kDefinitions,
     .value = {.type = Type::kPattern},
     .fallback = ".*",
     .help = "Write permission of `default_user` in `default_vhost`.",
     .set = [](Draft& d, const Name&, const Value& v) { d.config.defaults.write = v.text; }},
    {.key = "default_permissions.read",
     .section = Section::kDefinitions,
     .value = {.type = Type::kPattern},
     .fallback = ".*",
     .help = "Read permission of `default_user` in `default_vhost`.",
     .set = [](Draft& d, const Name&, const Value& v) { d.config.defaults.read = v.text; }},
    {.key = "load_definitions",
     .section = Section::kDefinitions,
     .help = "Definitions to import at every start: a file in RabbitMQ's JSON format, or a "
             "directory whose `*.json` files are read in the order of their names.",
     .set = set_load_definitions},
    {.key = "definitions.import_backend",
     .section = Section::kDefinitions,
     .value = {.type = Type::kChoice,
               .choices = "local_filesystem|https|local|http|rabbit_definitions_import_local_"
                          "filesystem|rabbitmq_definitions_import_local_filesystem|rabbit_"
                          "definitions_import_https|rabbitmq_definitions_import_https"},
     .fallback = "local_filesystem",
     .help = "With `https`, definitions are imported from `definitions.https.url` at every start.",
     .set = [](Draft& d, const Name&,
               const Value& v) { d.imports_by_https = v.text.find("http") != v.text.npos; }},
    {.key = "definitions.https.url",
     .section = Section::kDefinitions,
     .help = "URL of a definitions file. The broker does not start unless it gets the file within "
             "a minute.",
     .secret = true,
     .set = [](Draft& d, const Name&, const Value& v) { d.config.definitions_url = v.text; }},
    {.key = "definitions.local.path",
     .section = Section::kDefinitions,
     .help = "Alias of `load_definitions`.",
     .set = set_load_definitions},
    {.key = "management.load_definitions",
     .section = Section::kDefinitions,
     .help = "Alias of `load_definitions`.",
     .set = set_load_definitions},
};

}  // namespace

std::span<const ConfigKey> access_keys() {
  return kAccessKeys;
}

std::span<const ConfigKey> definition_keys() {
  static const std::vector<ConfigKey> kRows = [] {
    std::vector<ConfigKey> rows(std::begin(kDefinitionKeys), std::end(kDefinitionKeys));
    add_client_tls_rows<&Draft::definitions_tls>(rows,
                                                 {.prefix = "definitions.tls.",
                                                  .section = Section::kDefinitions,
                                                  .like = "auth_http.ssl_options.",
                                                  .whose = "the server with the definitions"});
    return rows;
  }();
  return kRows;
}

}  // namespace coney
