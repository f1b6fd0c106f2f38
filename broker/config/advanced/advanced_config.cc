#include "broker/config/advanced/advanced_config.h"

#include <set>

#include "broker/config/advanced/cipher_suite.h"
#include "broker/config/advanced/encrypted_value.h"
#include "broker/config/advanced/login_terms.h"
#include "broker/config/advanced/static_shovel.h"
#include "broker/config/advanced/term_keys.h"
#include "broker/config/advanced/term_values.h"
#include "broker/config/config_key.h"

namespace coney::advanced {
namespace {

void move_to_position(Term& term, std::size_t position) {
  term.position = position;
  for (Term& each : term.elements) move_to_position(each, position);
}

class Translator {
 public:
  Translator(const TermSource& source, ConfFile& files) : source_(source), files_(files) {}

  void run() {
    for (const Term& application : source_.applications.elements) add_application(application);
    if (const Setting* earlier = source_.yields ? find_conflict() : nullptr) {
      return warn(source_.applications, fmt::format("an argument is ignored as a whole, as in "
                                                    "RabbitMQ, because {} in {} takes precedence",
                                                    earlier->key, earlier->where));
    }
    std::erase_if(files_.settings, [this](const Setting& each) { return is_replaced(each.key); });
    std::ranges::move(settings_, std::back_inserter(files_.settings));
  }

 private:
  const Setting* find_conflict() const {
    const auto found = std::ranges::find_if(files_.settings, [this](const Setting& each) {
      return is_replaced(each.key) || std::ranges::count(settings_, each.key, &Setting::key) != 0;
    });
    return found == files_.settings.end() ? nullptr : &*found;
  }

  bool is_replaced(const std::string& key) const {
    for (std::size_t dot = 0; (dot = key.find('.', dot + 1)) != key.npos;) {
      if (replaced_.contains(key.substr(0, dot))) return true;
    }
    return replaced_.contains(key);
  }

  void fail(std::size_t position, std::string message) {
    files_.errors.push_back({source_.place(position), std::move(message)});
  }
  void warn(const Term& term, std::string message) {
    files_.warnings.push_back({source_.place(term.position), std::move(message)});
  }

  void cannot_honour(const std::string& key, const Term& term) {
    const auto encrypted = undecrypted_.find(term.position);
    const bool guards = guards_access(key);
    const std::string why =
        encrypted != undecrypted_.end() ? encrypted->second
        : guards ? "Coney cannot honour this term, which concerns access or encryption"
                 : "this term has no effect in Coney";
    Diagnostic fault{source_.place(term.position), key + ": " + why + advice_on(key)};
    if (guards && (is_of_a_backend(key) || is_of_a_protocol(key)))
      return void(files_.backend_faults.emplace_back(key, fault));
    (guards ? files_.errors : files_.warnings).push_back(std::move(fault));
  }

  // A value that cannot be decrypted becomes a term that no key accepts.
  void decrypt_within(Term& term) {
    const std::size_t position = term.position;
    if (is_property(term) && term.elements[0].text == "encrypted" && is_text(term.elements[1])) {
      const auto plain = decrypt_value(term.elements[1].text, files_.decoder);
      if (!plain) undecrypted_[position] = plain.error().reason;
      term = plain ? *plain : Term{.kind = Term::Kind::kVariable};
      return move_to_position(term, position);
    }
    for (Term& each : term.elements) {
      decrypt_within(each);
      if (undecrypted_.contains(each.position))
        undecrypted_[position] = undecrypted_[each.position];
    }
  }

  void add_application(const Term& application) {
    if (!is_property(application) || !is_list(application.elements[1])) {
      return fail(application.position, "expected {application, [settings]}");
    }
    const std::string& name = application.elements[0].text;
    const std::vector<Term>& terms = application.elements[1].elements;
    const auto prefix = prefix_of_application(name);
    if (!prefix) {
      if (!terms.empty()) warn(application, name + ": this application has no effect in Coney");
      return;
    }
    for (Term term : terms) {
      if (is_property(term)) {
        decrypt_within(term.elements[1]);
        add(std::string(*prefix) + escape_segment(term.elements[0].text), term.elements[1]);
      } else if (is_of_a_protocol(*prefix) || name == "syslog") {
        warn(term, name + ": the term is ignored; expected {name, value}");
      } else {
        fail(term.position, "expected {name, value}");
      }
    }
  }

  void add(std::string key, const Term& term) {
    constexpr std::size_t kLongestKey = 300;
    if (key.size() > kLongestKey) return fail(term.position, "the name of this term is too long");
    key = key_of_term(std::move(key));
    if (key == "config_entry_decoder") return;  // add_terms() has read it.
    // RabbitMQ would let nobody in, while the defaults would.
    if ((key == "auth_backends" || key == "auth_mechanisms") && term == erlang::list({}))
      return cannot_honour(key, term);
    if (key.ends_with(".crl_cache")) return add_crl_cache(key, term);
    if (key == "trust_store.refresh_interval" && is_property(term))
      return add_value(key, term.elements[1]);  // {seconds, N}
    if (key == "log.syslog.protocol" && (is_tuple(term, 2) || is_tuple(term, 3)))
      return add_syslog_protocol(term.elements);
    if (key.ends_with(".ciphers")) return add_ciphers(key, term);
    if (key.ends_with("listeners.tcp") || key.ends_with("listeners.ssl"))
      return add_listeners(key, term);
    if (key == "mqtt.message_interceptors") return add_interceptors(key, term);
    if ((key == "web_mqtt.tcp" || key == "web_stomp.tcp") && term == erlang::list({}))
      return set(key + ".listener", "none", term);
    if (key.ends_with("auth_backends")) return add_backends(key, term);
    // To RabbitMQ, such a text is a list without any user's name.
    if (key == "loopback_users" && (term.text == "none" || term.text == "[]"))
      return add_names(key, erlang::list({}));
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

  // {rfc5424, tcp} or {rfc5424, tls, Options}
  void add_syslog_protocol(const std::vector<Term>& parts) {
    add_value("log.syslog.protocol", parts[0]);
    add_value("log.syslog.transport", parts[1]);
    if (parts.size() == 3) add("log.syslog.ssl_options", parts[2]);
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
    if (means_unset(row, term)) return;
    // RabbitMQ lowers this one, too.
    if (key == "max_message_size" && term.integer > row.value.maximum)
      value = std::to_string(row.value.maximum);
    if (value.starts_with("http://")) allow_http(key, term);
    if (!parse_value(row.value, value) && is_of_a_backend(key)) return cannot_honour(key, term);
    if (!parse_value(row.value, value) && row.refusal.empty() && !guards_access(key)) {
      return warn(term, fmt::format("{}: the term is ignored; expected {}", key,
                                    accepted_values(row.value)));
    }
    settings_.push_back(
        {source_.place(term.position), key, std::move(value), Setting::Kind::kLiteral});
  }

  // These values are RabbitMQ's defaults of optional settings.
  static bool means_unset(const ConfigKey& row, const Term& term) {
    if (row.key.starts_with("stream.advertised_")) return term == erlang::atom("undefined");
    if (!row.fallback.empty() || row.value.type != ValueType::kText || row.value.may_be_empty)
      return false;
    return term == erlang::atom("undefined") ||
           (term == erlang::binary("") && is_of_a_backend(row.key)) ||
           (term == erlang::atom("none") && row.section == Section::kDefinitions);
  }

  // RabbitMQ demands https of an identity provider only in rabbitmq.conf.
  void allow_http(const std::string& key, const Term& term) {
    constexpr std::array kUrls{".issuer", ".jwks_uri", ".jwks_url", ".token_endpoint"};
    if (std::ranges::none_of(kUrls, [&key](auto name) { return key.ends_with(name); })) return;
    warn(term, key + ": the URL is not https, so whoever controls the network can forge tokens");
    set(key.substr(0, key.rfind('.')) + ".allow_http", "true", term);
  }

  // Properties become nested keys, and other elements become numbered keys.
  void add_list(const std::string& key, const Term& list) {
    if (!is_list(list)) return cannot_honour(key, list);
    unsigned number = 0;
    for (const Term& element : list.elements) {
      if (is_tuple(element, 2) && is_text(element.elements[0])) {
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

  // A listener is a port, {Address, Port} or {Address, Port, Family}.
  void add_listeners(const std::string& key, const Term& list) {
    replace_list(key, list, [this](const std::string& numbered, const Term& listener) {
      if (!is_tuple(listener, 2) && !is_tuple(listener, 3)) return add_value(numbered, listener);
      const auto host = plain_value(listener.elements[0]), port = plain_value(listener.elements[1]);
      if (!host || !port) return cannot_honour(numbered, listener);
      const std::string address = *host == "localhost" ? "127.0.0.1" : *host;
      set(numbered, *host == "auto" ? *port : address + ":" + *port, listener);
    });
    if (list == erlang::list({})) set(key, "none", list);
  }

  // An interceptor is {Module, Options}.
  void add_interceptors(const std::string& key, const Term& list) {
    replace_list(key, list, [&](const std::string& numbered, const Term& each) {
      if (!is_property(each) || each.elements[0].text != "rabbit_mqtt_msg_interceptor_client_id")
        return cannot_honour(numbered, each);
      set(key + ".incoming.set_client_id_annotation.enabled", "true", each);
    });
  }

  void add_ciphers(const std::string& key, const Term& list) {
    replace_list(key, list, [this](const std::string& numbered, const Term& suite) {
      const auto name = cipher_suite_name(suite);
      name ? set(numbered, *name, suite) : cannot_honour(numbered, suite);
    });
  }

  // A cache is {Module, {internal, Sources}}, and a source {dir, Path} or {http, Timeout}.
  void add_crl_cache(const std::string& key, const Term& cache) {
    if (!is_property(cache) || !is_tuple(cache.elements[1], 2) ||
        !cache.elements[0].text.starts_with("ssl_crl_"))
      return cannot_honour(key, cache);
    const std::string sources = key.substr(0, key.rfind('.')) + ".crl_sources";
    replace_list(sources, cache.elements[1].elements[1],
                 [this](const std::string& numbered, const Term& source) {
                   if (!is_property(source)) return cannot_honour(numbered, source);
                   add_value(numbered, source.elements[0]);
                   add_value(numbered + (source.elements[0].text == "dir" ? ".path" : ".timeout"),
                             source.elements[1]);
                 });
  }

  // A backend is a module, or {Authentication, Authorisation}. The latter may be a list.
  void add_backends(const std::string& key, const Term& list) {
    replace_list(key, list, [this](const std::string& numbered, const Term& backend) {
      if (!is_tuple(backend, 2)) return add_value(numbered, backend);
      add_value(numbered + ".authn", backend.elements[0]);
      const Term& authz = backend.elements[1];
      authz.elements.empty() ? add_value(numbered + ".authz", authz)
                             : add_list(numbered + ".authz", authz);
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

  const TermSource& source_;
  ConfFile& files_;
  std::vector<Setting> settings_;
  std::map<std::size_t, std::string> undecrypted_;  // The reasons, by the positions of the terms.
  std::set<std::string>
      replaced_;  // Keys whose earlier settings, and those below them, are dropped.
};

}  // namespace

void add_terms(std::span<const TermSource> sources, ConfFile& files) {
  for (const TermSource& source : sources) {
    for (const Term& application : source.applications.elements) {
      if (!is_property(application) || application.elements[0].text != "rabbit") continue;
      const Term* decoder = find_property(application.elements[1], "config_entry_decoder");
      if (decoder && !(source.yields && is_list(files.decoder))) files.decoder = *decoder;
    }
  }
  for (const TermSource& source : sources) Translator(source, files).run();
}

}  // namespace coney::advanced
