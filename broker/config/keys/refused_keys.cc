#include "broker/config/keys/keys.h"
#include "broker/config/keys/setting.h"

// Keys of RabbitMQ that say who gets in or what is encrypted, in a way that Coney does not have: a
// node that overlooked one would be more open than its configuration says. Accepted are the values
// that ask for what happens anyway.

namespace coney {
namespace {

using namespace setting;

constexpr std::string_view kNothing;  // no value is accepted

constexpr std::string_view kOnlyFiles = "certificates and keys are read from PEM files";
constexpr std::string_view kNoRevocation =
    "revocation lists are checked only for the certificates of clients";
constexpr std::string_view kNoTrustStore =
    "the trust store is read only from trust_store.directory";

constexpr ConfigKey refused(std::string_view key, std::string_view accepted, std::string_view why) {
  return {.key = key,
          .section = Section::kRefused,
          .value = {.type = Type::kChoice, .choices = accepted},
          .help = why,
          .refusal = why,
          .secret = accepted.empty(),  // an address may have a password in it
          .set = [](Draft&, const Name&, const Value&) {}};
}

constexpr ConfigKey kRefusedKeys[] = {
    refused("definitions.tls.crl_check", "false", kNoRevocation),
    refused("ssl_options.cert", kNothing, kOnlyFiles),
    refused("ssl_options.cacerts.$name", kNothing, kOnlyFiles),
    refused("ssl_options.key.$type", kNothing, kOnlyFiles),
    refused("management.listener.ssl_opts.cert", kNothing, kOnlyFiles),
    refused("management.listener.ssl_opts.key.$type", kNothing, kOnlyFiles),
    refused("web_mqtt.ssl.cert", kNothing, kOnlyFiles),
    refused("web_stomp.ssl.cert", kNothing, kOnlyFiles),
    refused("auth_ldap.queries.$name", kNothing,
            "the queries are vhost_access, resource_access, topic_access and tags"),
    refused("auth_http.ssl_options.crl_check", "false", kNoRevocation),
    refused("auth_ldap.ssl_options.crl_check", "false", kNoRevocation),
    refused("auth_ldap.ssl_options.password", kNothing, "libldap needs a key without a password"),
    refused("auth_oauth2.https.crl_check", "false", kNoRevocation),
    refused("auth_oauth2.oauth_providers.$name.https.crl_check", "false", kNoRevocation),
    refused("trust_store.url", kNothing, kNoTrustStore),
    refused("trust_store.providers.$n", "file|rabbit_trust_store_file_provider", kNoTrustStore),
};

}  // namespace

std::span<const ConfigKey> refused_keys() {
  return kRefusedKeys;
}

}  // namespace coney
