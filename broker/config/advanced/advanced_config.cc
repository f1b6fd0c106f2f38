#include "broker/config/advanced/advanced_config.h"

#include <set>

#include "broker/config/advanced/login_terms.h"
#include "broker/config/advanced/static_shovel.h"
#include "broker/config/advanced/term_values.h"
#include "broker/config/config_key.h"
#include "broker/config/text_encoding.h"

namespace coney::advanced {
namespace {

using Renaming = std::pair<std::string_view, std::string_view>;

// The prefix of the keys that correspond to an application's terms.
constexpr Renaming kApplications[] = {{"rabbit", ""},
                                      {"kernel", ""},
                                      {"ssl", "ssl."},
                                      {"amqp_client", "amqp_client."},
                                      {"rabbitmq_auth_backend_cache", "auth_cache."},
                                      {"rabbitmq_auth_backend_http", "auth_http."},
                                      {"rabbitmq_auth_backend_ldap", "auth_ldap."},
                                      {"rabbitmq_auth_backend_oauth2", "auth_oauth2."},
                                      {"rabbitmq_event_exchange", "event_exchange."},
                                      {"rabbitmq_management", "management."},
                                      {"rabbitmq_prometheus", "prometheus."},
                                      {"rabbitmq_shovel", "shovel."},
                                      {"rabbitmq_trust_store", "trust_store."},
                                      {"rabbitmq_web_dispatch", "http_dispatch."}};

// Terms whose key in rabbitmq.conf has another name.
constexpr Renaming kRenamedTerms[] = {
    {"tcp_listeners", "listeners.tcp"},
    {"ssl_listeners", "listeners.ssl"},
    {"cluster_nodes", "cluster_formation.classic_config.nodes"},
    {"disk_free_limit.mem_relative", "disk_free_limit.relative"},
    {"amqp_client.ssl_options.server_name_indication", "amqp_client.ssl_options.sni"},
    {"auth_http.ssl_hostname_verification", "auth_http.ssl_options.hostname_verification"},
    {"auth_http.ssl_options.server_name_indication", "auth_http.ssl_options.sni"},
    {"auth_ldap.pool_size", "auth_ldap.connection_pool_size"},
    {"auth_ldap.resource_access_query", "auth_ldap.queries.resource_access"},
    {"auth_ldap.ssl_hostname_verification", "auth_ldap.ssl_options.hostname_verification"},
    {"auth_ldap.ssl_options.server_name_indication", "auth_ldap.ssl_options.sni"},
    {"auth_ldap.tag_queries", "auth_ldap.queries.tags"},
    {"auth_ldap.topic_access_query", "auth_ldap.queries.topic_access"},
    {"auth_ldap.vhost_access_query", "auth_ldap.queries.vhost_access"},
    {"auth_oauth2.cacertfile", "auth_oauth2.https.cacertfile"},
    {"auth_oauth2.crl_check", "auth_oauth2.https.crl_check"},
    {"auth_oauth2.depth", "auth_oauth2.https.depth"},
    {"auth_oauth2.extra_scopes_source", "auth_oauth2.additional_scopes_key"},
    {"auth_oauth2.hostname_verification", "auth_oauth2.https.hostname_verification"},
    {"auth_oauth2.key_config", "auth_oauth2"},
    {"auth_oauth2.peer_verification", "auth_oauth2.https.peer_verification"},
    {"auth_oauth2.verify", "auth_oauth2.https.verify"},
    {"management.cors_allow_origins", "management.cors.allow_origins"},
    {"management.cors_max_age", "management.cors.max_age"},
    {"management.disable_management_stats", "management.disable_stats"},
    {"management.tcp_config", "management.tcp"},
    {"management.ssl_config", "management.ssl"},
    {"management.ssl.ssl_opts", "management.ssl"},
    {"prometheus.tcp_config", "prometheus.tcp"},
    {"prometheus.ssl_config", "prometheus.ssl"},
    {"prometheus.ssl.ssl_opts", "prometheus.ssl"}};

// A key with one of these parts says who gets in or what is encrypted, unless it has one of the
// harmless parts, too.
constexpr std::string_view kGuardingParts[] = {
    "ssl",          "tls",          "auth_backends",       "auth_mechanisms",   "authentication",
    "listeners",    ".ip",          "loopback_users",      "trust_store",       "anonymous_login",
    "default_user", "default_pass", "default_permissions", "validation_backend"};
constexpr std::string_view kHarmlessParts[] = {
    "honor_cipher_order",      "honor_ecc_order", "_renegotiat",
    "reuse_sessions",          ".log_",           ".dh",
    "hibernate_after",         "pem_cache",       "cowboy_opts",
    "num_ssl_acceptors",       "ssl.session_",    "customize_hostname_check",
    "ssl_allow_poodle_attack", "ssl_apps",        "ipv6_v6only"};

// Without these terms of a login backend, Coney is at least as strict as with them.
constexpr std::string_view kHarmlessLoginTerms[] = {
    "cache_module", "cache_module_args", "fail_if_no_peer_cert",
    "depth",        "anon_auth",         "resource_server_type"};

bool is_harmless(std::string_view key) {
  return std::ranges::any_of(kHarmlessParts,
                             [key](auto part) { return key.find(part) != key.npos; });
}

// Returns the login backend that the key configures, or nothing.
std::string_view backend_of(std::string_view key) {
  for (const std::string_view backend : {"cache", "http", "ldap", "oauth"}) {
    if (key.starts_with(fmt::format("auth_{}", backend))) return backend;
  }
  return {};
}

bool guards_access(std::string_view key) {
  const auto is_in_key = [key](std::string_view part) { return key.find(part) != key.npos; };
  // Erlang's own application `ssl` has no such setting, although many files give it.
  if (key.starts_with("ssl.versions")) return false;
  return std::ranges::any_of(kGuardingParts, is_in_key) && !is_harmless(key);
}

class Translator {
 public:
  Translator(std::string_view text, const std::string& name, ConfFile& files)
      : text_(text), name_(name), files_(files) {
    for (std::size_t at = 0; (at = text.find('\n', at)) != text.npos; ++at)
      line_ends_.push_back(at);
  }

  void run() {
    if (const auto fault = encoding_fault(text_)) return fail(fault->offset, fault->message);
    if (has_only_comments()) return;
    const auto parsed = erlang::parse_expressions(text_);
    if (const auto* fault = std::get_if<erlang::SyntaxFault>(&parsed)) {
      return fail(fault->position, "syntax error: " + fault->what);
    }
    const auto& terms = std::get<std::vector<Term>>(parsed);
    if (terms.size() != 1 || !is_list(terms[0])) {
      return fail(terms.back().position, "expected one list of applications");
    }
    for (const Term& application : terms[0].elements) add_application(application);
    report_login_terms();
    std::erase_if(files_.settings, [this](const Setting& each) { return is_replaced(each.key); });
    std::ranges::move(settings_, std::back_inserter(files_.settings));
  }

 private:
  bool has_only_comments() const {
    for (std::size_t at = 0; (at = text_.find_first_not_of(" \t\r\n", at)) != text_.npos;) {
      if (text_[at] != '%') return false;
      at = text_.find('\n', at);
    }
    return true;
  }

  bool is_replaced(const std::string& key) const {
    for (std::size_t dot = 0; (dot = key.find('.', dot + 1)) != key.npos;) {
      if (replaced_.contains(key.substr(0, dot))) return true;
    }
    return replaced_.contains(key);
  }

  std::string place(std::size_t position) const {
    const auto line = std::ranges::lower_bound(line_ends_, position) - line_ends_.begin() + 1;
    return fmt::format("{}:{}", name_, line);
  }
  void fail(std::size_t position, std::string message) {
    files_.errors.push_back({place(position), std::move(message)});
  }
  void warn(const Term& term, std::string message) {
    files_.warnings.push_back({place(term.position), std::move(message)});
  }

  void cannot_honour(const std::string& key, const Term& term) {
    if (!backend_of(key).empty()) return login_terms_.push_back({key, &term});
    report(key, term, guards_access(key));
  }

  void report(const std::string& key, const Term& term, bool is_error) {
    if (!is_error) return warn(term, key + ": this term has no effect in Coney");
    fail(term.position,
         key + ": Coney cannot honour this term, which concerns access or encryption");
  }

  // The section of a backend that is not in use may be a leftover, and does not stop the start.
  void report_login_terms() {
    for (const auto& [key, term] : login_terms_) {
      const auto names_backend = [backend = backend_of(key)](const Setting& each) {
        return each.key.find("_backend") != each.key.npos &&
               each.value.find(backend) != each.value.npos;
      };
      const bool is_used = std::ranges::any_of(settings_, names_backend) ||
                           std::ranges::any_of(files_.settings, names_backend);
      const bool is_known = std::ranges::count(kHarmlessLoginTerms, split_key(key).back()) != 0;
      report(key, *term, is_used && !is_known && !is_harmless(key));
    }
  }

  void add_application(const Term& application) {
    if (!is_property(application) || !is_list(application.elements[1])) {
      return fail(application.position, "expected {application, [settings]}");
    }
    const std::string& name = application.elements[0].text;
    const std::vector<Term>& terms = application.elements[1].elements;
    const auto* known = std::ranges::find(kApplications, name, &Renaming::first);
    if (known == std::end(kApplications)) {
      if (!terms.empty()) warn(application, name + ": this application has no effect in Coney");
      return;
    }
    for (const Term& term : terms) {
      if (is_property(term)) {
        add(std::string(known->second) + escape_segment(term.elements[0].text), term.elements[1]);
      } else {
        fail(term.position, "expected {name, value}");
      }
    }
  }

  void add(std::string key, const Term& term) {
    constexpr std::size_t kLongestKey = 300;
    if (key.size() > kLongestKey) return fail(term.position, "the name of this term is too long");
    const auto* renamed = std::ranges::find(kRenamedTerms, key, &Renaming::first);
    if (renamed != std::end(kRenamedTerms)) key = renamed->second;
    if (key == "listeners.tcp" || key == "listeners.ssl") return add_listeners(key, term);
    if (key.ends_with("auth_backends")) return add_backends(key, term);
    if (key == "loopback_users" || key == "default_user_tags") return add_names(key, term);
    if (key == "default_permissions") return add_fields(key, {"configure", "write", "read"}, term);
    if (key == "default_consumer_prefetch") return add_fields(key, {"global", "count"}, term);
    if (key == "vm_memory_high_watermark") return add_limit(key, ".relative", term);
    if (key == "disk_free_limit") return add_limit(key, ".absolute", term);
    if (key.starts_with("auth_ldap.queries.")) return add_query(key, term);
    if (const auto settings = login_settings_of(key, term)) return add_all(key, *settings, term);
    if (key == "shovel.shovels") return add_shovels(key, term);
    if (key == "cluster_formation.classic_config.nodes" && is_tuple(term, 2)) {
      return add_list(key, term.elements[0]);  // The second element is the node type.
    }
    is_list(term) ? add_list(key, term) : add_value(key, term);
  }

  void add_value(const std::string& key, const Term& term) {
    const auto value = plain_value(term);
    value ? set(key, *value, term) : cannot_honour(key, term);
  }

  // The loader reports an invalid value as an error. That is kept for values which must not be
  // overlooked, because earlier releases have started with this file without reading it.
  void set(const std::string& key, std::string value, const Term& term) {
    const auto match = find_key(key);
    if (!match || !match->row) return cannot_honour(key, term);
    const ConfigKey& row = *match->row;
    if (row.value.infinity && (value == "undefined" || value == "false")) value = "infinity";
    if (!parse_value(row.value, value) && !backend_of(key).empty()) return cannot_honour(key, term);
    if (!parse_value(row.value, value) && row.refusal.empty() && !guards_access(key)) {
      return warn(term, fmt::format("{}: the term is ignored; expected {}", key,
                                    accepted_values(row.value)));
    }
    settings_.push_back({place(term.position), key, std::move(value), Setting::Kind::kLiteral});
  }

  // Properties become nested keys, and other elements become numbered keys.
  void add_list(const std::string& key, const Term& list) {
    if (!is_list(list)) return cannot_honour(key, list);
    unsigned number = 0;
    for (const Term& element : list.elements) {
      if (is_property(element) || (list.kind == Term::Kind::kMap && is_text(element.elements[0]))) {
        add(key + "." + escape_segment(element.elements[0].text), element.elements[1]);
        continue;
      }
      const std::string numbered = fmt::format("{}.{}", key, ++number);
      if (const auto match = find_key(numbered); match && match->row) replaced_.insert(key);
      add_value(numbered, element);
    }
  }

  // Calls `add_element` with a numbered key for each element.
  void replace_list(const std::string& key, const Term& list, const auto& add_element) {
    if (!is_list(list)) return cannot_honour(key, list);
    replaced_.insert(key);
    unsigned number = 0;
    for (const Term& each : list.elements) add_element(fmt::format("{}.{}", key, ++number), each);
  }

  // A listener is a port, or {Address, Port}.
  void add_listeners(const std::string& key, const Term& list) {
    replace_list(key, list, [this](const std::string& numbered, const Term& listener) {
      if (!is_tuple(listener, 2)) return add_value(numbered, listener);
      const auto host = plain_value(listener.elements[0]), port = plain_value(listener.elements[1]);
      if (!host || !port) return cannot_honour(numbered, listener);
      set(numbered, *host + ":" + *port, listener);
    });
    if (list == erlang::list({})) set(key, "none", list);
  }

  // A backend is a module, or {Authentication, Authorisation}.
  void add_backends(const std::string& key, const Term& list) {
    replace_list(key, list, [this](const std::string& numbered, const Term& backend) {
      if (!is_tuple(backend, 2)) return add_value(numbered, backend);
      add_value(numbered + ".authn", backend.elements[0]);
      add_value(numbered + ".authz", backend.elements[1]);
    });
  }

  // The list also replaces the name that the setting has by default.
  void add_names(const std::string& key, const Term& list) {
    set(key + (key == "loopback_users" ? ".guest" : ".administrator"), "false", list);
    replace_list(key, list, [&](const std::string&, const Term& name) {
      is_text(name) ? set(key + "." + escape_segment(name.text), "true", name)
                    : cannot_honour(key, name);
    });
  }

  void add_fields(const std::string& key, const std::vector<const char*>& names, const Term& term) {
    if (term.elements.size() != names.size()) return cannot_honour(key, term);
    for (std::size_t n = 0; n != names.size(); ++n)
      add_value(key + "." + names[n], term.elements[n]);
  }

  // A limit is a value of the usual kind, or {Kind, Value}.
  void add_limit(const std::string& key, const char* usual_kind, const Term& term) {
    const std::size_t before = settings_.size();
    if (is_property(term)) {
      add(key + "." + escape_segment(term.elements[0].text), term.elements[1]);
    } else {
      add_value(key + usual_kind, term);
    }
    if (settings_.size() != before) replaced_.insert(key);
  }

  void add_query(const std::string& key, const Term& query) {
    if (const auto match = find_key(key); !match || !match->row) return cannot_honour(key, query);
    replaced_.insert(key);
    files_.ldap_queries[split_key(key).back()] = query;
  }

  void add_all(const std::string& key, const KeysAndValues& settings, const Term& term) {
    replaced_.insert(key);
    for (const auto& [each, value] : settings) set(each, value, term);
  }

  void add_shovels(const std::string& key, const Term& list) {
    if (!is_list(list)) return cannot_honour(key, list);
    for (const Term& shovel : list.elements) {
      is_property(shovel) ? add_shovel(shovel.elements[0].text, shovel)
                          : cannot_honour(key, shovel);
    }
  }

  void add_shovel(const std::string& name, const Term& shovel) {
    auto read = static_shovel_of(shovel.elements[1]);
    if (const auto* fault = std::get_if<std::string>(&read)) {
      return warn(shovel, fmt::format("the shovel '{}' does not run: {}", name, *fault));
    }
    files_.shovels[name] = std::get<amqp::Table>(std::move(read));
  }

  const std::string_view text_;
  const std::string& name_;
  ConfFile& files_;
  std::vector<std::size_t> line_ends_;
  std::vector<Setting> settings_;
  std::vector<std::pair<std::string, const Term*>> login_terms_;  // That cannot be honoured.
  std::set<std::string>
      replaced_;  // Keys whose earlier settings, and those below them, are dropped.
};

}  // namespace
}  // namespace coney::advanced

void coney::add_advanced_config(std::string_view text, const std::string& name, ConfFile& files) {
  std::string buffer;
  advanced::Translator(without_mark(text, buffer), name, files).run();
}
