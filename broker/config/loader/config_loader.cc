#include "broker/config/loader/config_loader.h"

#include <fmt/format.h>
#include <unistd.h>

#include <algorithm>
#include <filesystem>

#include "broker/config/advanced/encrypted_value.h"
#include "broker/config/advanced/term_keys.h"
#include "broker/config/advanced/term_values.h"
#include "broker/config/conf_value.h"
#include "broker/config/config_key.h"
#include "broker/config/loader/conf_reader.h"
#include "broker/config/loader/config_finish.h"
#include "broker/config/loader/enabled_plugins.h"
#include "broker/config/loader/protocol_finish.h"
#include "broker/config/loader/rabbitmq_data.h"
#include "broker/config/loader/rabbitmq_environment.h"
#include "broker/config/loader/rabbitmq_variables.h"
#include "broker/config/login_settings.h"

namespace coney {
namespace {

namespace fs = std::filesystem;

constexpr std::string_view kPrefix = "CONEY_";
// Variables of ours that are no settings: the file itself, the image's volume, and what tests and
// tools are told.
constexpr std::string_view kNoSettings[] = {"CONFIG", "VOLUME", "BINARY", "URI"};

class ConfigLoader {
 public:
  explicit ConfigLoader(const Environment& environment) : environment_(environment) {}

  // Of files, the settings of all before any is looked at: they may refer to each other.
  void add_files(ConfFile files) {
    draft_.advanced_shovels = std::move(files.shovels);
    draft_.advanced_queries = std::move(files.ldap_queries);
    draft_.asks_for_link_tls = std::move(files.asks_for_link_tls);
    backend_faults_ = std::move(files.backend_faults);
    decoder_ = std::move(files.decoder);
    add_report(files);
    std::vector<ExpandedValue> values = expand_values(files.settings, environment_);
    for (std::size_t n = 0; n != values.size() && result_.errors.size() < kMostErrors; ++n) {
      const Setting& setting = files.settings[n];
      ExpandedValue& expanded = values[n];
      if (!expanded.error.empty()) {
        fail(setting.where, fmt::format("{}: {}", setting.key, expanded.error));
        continue;
      }
      add_setting({setting.where, setting.key, std::move(expanded.value)});
    }
  }

  void add_report(ConfFile& report) {
    std::ranges::move(report.paths, std::back_inserter(draft_.config.files));
    append(result_.warnings, std::move(report.warnings));
    append(result_.errors, std::move(report.errors));
  }

  // `process` has the variables without those of rabbitmq-env.conf.
  void add_rabbitmq_variables(const Environment& process) {
    SetByFiles files;
    for (const auto& setting : result_.settings) {
      if (setting.key.starts_with("listeners.tcp")) files.listener = true;
      if (setting.key == "default_user") files.user = true;
      if (setting.key == "default_pass")
        files.password = draft_.config.defaults.password != "guest";
    }
    keep_earlier_volume();
    ConfFile variables = rabbitmq_variables(environment_, files);
    for (Diagnostic& each : variables.warnings) {
      const std::string unprefixed = each.where.substr(each.where.find('_') + 1);
      if (!process.contains(each.where) && environment_.contains(unprefixed))
        each.where = unprefixed;
      if (!process.contains(each.where)) each.where += " in rabbitmq-env.conf";
    }
    add_report(variables);
    for (const Setting& setting : variables.settings) {
      const std::string kept = process.contains(setting.where) ? "" : established(setting.key);
      if (kept.empty() || kept == setting.value) {
        add_setting(setting);
      } else {
        warn(setting.where,
             fmt::format("the value in rabbitmq-env.conf is ignored, because {} is already {}",
                         setting.key, kept));
      }
    }
  }

  void add_environment() {
    for (const auto& [variable, value] : environment_) {
      if (!std::string_view(variable).starts_with(kPrefix)) continue;
      const std::string_view name = std::string_view(variable).substr(kPrefix.size());
      if (std::count(std::begin(kNoSettings), std::end(kNoSettings), name)) continue;
      if (is_of_a_service(name)) continue;
      add_variable(variable, name, value);
    }
  }

  void add_override(const std::string& text) {
    const size_t equals = text.find('=');
    if (equals == text.npos || equals == 0 || equals + 1 == text.size()) {
      return fail("command line", fmt::format("'{}': expected key=value", text));
    }
    add_setting({"command line", text.substr(0, equals), text.substr(equals + 1)});
  }

  LoadedConfig finish() {
    ProtocolSettings protocols{draft_.mqtt, draft_.stomp, draft_.stream, draft_.web_mqtt,
                               draft_.web_stomp};
    finish_config(std::move(draft_), environment_, result_);
    for (auto& [key, fault] : backend_faults_) {
      protocols.faulty_keys.push_back(key);
      (matters(result_.config, key) ? result_.errors : result_.warnings)
          .push_back(std::move(fault));
    }
    read_enabled_plugins(environment_, result_);
    finish_protocols(protocols, result_);
    if (result_.errors.size() >= kMostErrors) {
      result_.errors.resize(kMostErrors);
      fail("", "there are too many errors to list them all");
    }
    return std::move(result_);
  }

 private:
  static void append(std::vector<Diagnostic>& to, std::vector<Diagnostic>&& from) {
    to.insert(to.end(), std::make_move_iterator(from.begin()), std::make_move_iterator(from.end()));
  }
  void fail(std::string where, std::string message) {
    result_.errors.push_back({std::move(where), std::move(message)});
  }
  static bool matters(const Config& config, std::string_view key) {
    if (advanced::is_of_a_protocol(key)) return false;  // See protocol_finish.h.
    if (key.starts_with("definitions.tls.")) return !config.definitions_url.empty();
    return is_essential(config.logins, key);
  }
  // Release 0.4.0 has started with any value of these keys.
  static bool tolerates_any_value(std::string_view key) {
    return key.starts_with("log.syslog.") || key.starts_with("log.file.rotation.") ||
           key == "quorum_queue.initial_cluster_size" || key == "trust_store.refresh_interval";
  }
  // Whether the fault of a backend's key matters is known only when all keys have been read.
  void refuse(const KeyMatch& match, std::string where, std::string message) {
    // Release 0.3.0 has started with any value of RabbitMQ's keys for AMQP 1.0.
    if ((match.row->section == Section::kAmqp10 && !match.row->coneys_own) ||
        tolerates_any_value(match.key))
      return warn(std::move(where), message + "; the setting is ignored");
    if (matters(Config{}, match.key)) return fail(std::move(where), std::move(message));
    backend_faults_.push_back({match.key, {std::move(where), std::move(message)}});
  }
  void warn(std::string where, std::string message) {
    result_.warnings.push_back({std::move(where), std::move(message)});
  }

  // Release 0.3.0 did not read rabbitmq-env.conf, so that file must not take a node away from its
  // data or its name. Returns the value that has to stay, or an empty text.
  std::string established(const std::string& key) const {
    if (key != "data_dir" && key != "nodename") return {};
    for (auto each = result_.settings.rbegin(); each != result_.settings.rend(); ++each) {
      if (each->key == key && each->where != "RABBITMQ_MNESIA_BASE") return each->value;
    }
    const std::string& chosen = draft_.config.data_dir;
    const std::string directory = chosen.empty() ? default_data_dir(environment_) : chosen;
    return key == "data_dir" && is_present(directory + "/format") ? directory : "";
  }

  // The image of 0.2.0 kept its data at the top of the volume, whatever the files said.
  void keep_earlier_volume() {
    const auto volume = environment_.find("CONEY_VOLUME");
    if (volume == environment_.end() || volume->second.empty()) return;
    const std::string earlier = volume->second + "/coney";
    std::error_code error;
    // A directory that cannot be searched may have data, too. The start then fails with the reason.
    if (!fs::exists(earlier + "/format", error) && !error) return;
    const std::string& configured = draft_.config.data_dir;
    if (!configured.empty() && configured != earlier) {
      warn(volume->first, fmt::format("data_dir is ignored while {} contains data", earlier));
    }
    add_setting({volume->first, "data_dir", earlier});
  }

  void add_setting(const Setting& setting) {
    const std::optional<KeyMatch> match = find_key(setting.key);
    if (match) return apply(*match, setting.where, setting.value);
    const std::string_view similar = similar_key(setting.key);
    const std::string hint = similar.empty() ? "" : fmt::format("; did you mean '{}'?", similar);
    // Release 0.3.0 has started with any key of MQTT, STOMP or the stream protocol.
    if (advanced::is_of_a_protocol(setting.key))
      return warn(setting.where, fmt::format("unknown key '{}' is ignored{}", setting.key, hint));
    fail(setting.where, fmt::format("unknown key '{}'{}", setting.key, hint));
  }

  void add_variable(const std::string& variable, std::string_view name, const std::string& value) {
    const std::vector<KeyMatch> matches = find_environment_key(name);
    if (matches.empty())
      return warn(variable, "the variable matches no configuration key and is ignored");
    if (matches.size() > 1) {
      return fail(variable, fmt::format("the variable is ambiguous: it matches '{}' and '{}'; set "
                                        "the key in the configuration file instead",
                                        matches[0].key, matches[1].key));
    }
    apply(matches[0], variable, value);
  }

  void apply(const KeyMatch& match, const std::string& where, std::string value) {
    if (!match.row) {
      return warn(where, fmt::format("{}: this RabbitMQ key has no effect in Coney{}", match.key,
                                     successor_of_key(match.key)));
    }
    const ConfigKey& row = *match.row;
    constexpr std::string_view kEncrypted = "encrypted:";
    if (row.secret && value.starts_with(kEncrypted)) {
      const auto plain = advanced::decrypt_value(value.substr(kEncrypted.size()), decoder_);
      if (!plain) return refuse(match, where, match.key + ": " + plain.error().reason);
      value = advanced::plain_value(*plain).value_or("");
    }
    // OpenSSL would wait for ever.
    if (std::error_code error;
        (match.key.ends_with("certfile") || match.key.ends_with("keyfile")) &&
        fs::is_fifo(value, error)) {
      return refuse(match, where, fmt::format("{}: {} is a pipe, not a file", match.key, value));
    }
    if (const std::optional<Value> parsed = parse_value(row.value, value)) {
      result_.settings.push_back({&row, match.key, row.secret ? "" : value, where});
      draft_.key = match.key;
      return row.set(draft_, match.name, *parsed);
    }
    if (!row.refusal.empty()) {
      return refuse(match, where,
                    fmt::format("{}{} is not supported: {}", match.key,
                                row.secret ? "" : " = " + value, row.refusal));
    }
    refuse(match, where,
           fmt::format("{}: {}expected {}", match.key,
                       row.secret ? "" : fmt::format("'{:.200}' is not valid, ", value),
                       accepted_values(row.value)));
  }

  const Environment& environment_;
  ConfigDraft draft_;
  LoadedConfig result_;
  std::vector<std::pair<std::string, Diagnostic>> backend_faults_;  // by key
  erlang::Term decoder_;
};

LoadedConfig finish_loading(ConfigLoader& loader, const ConfigSources& sources) {
  loader.add_rabbitmq_variables(sources.environment);
  loader.add_environment();
  for (const std::string& text : sources.overrides) loader.add_override(text);
  return loader.finish();
}

}  // namespace

LoadedConfig load_config(const ConfigSources& sources) {
  ConfFile env_file;
  Environment environment = rabbitmq_environment(sources.file, sources.environment, env_file);
  const ConfigPlaces places(sources.file, environment);
  environment.try_emplace("RABBITMQ_ENABLED_PLUGINS_FILE", places.find("enabled_plugins"));
  ConfReader reader(environment);
  reader.read(places);
  ConfigLoader loader(environment);
  loader.add_files(reader.take());
  loader.add_report(env_file);
  LoadedConfig loaded = finish_loading(loader, sources);
  loaded.config.rabbitmq_data = find_rabbitmq_data(loaded.config, environment);
  return loaded;
}

LoadedConfig load_config_text(std::string_view text, const ConfigSources& sources) {
  ConfigLoader loader(sources.environment);
  ConfReader reader(sources.environment);
  reader.add_text(text, sources.file);
  loader.add_files(reader.take());
  return finish_loading(loader, sources);
}

std::string default_data_dir(const Environment& environment) {
  constexpr const char* kSystemDir = "/var/lib/coney";
  // The cluster operator keeps only `mnesia` on the persistent volume.
  const auto volume = environment.find("CONEY_VOLUME");
  if (volume != environment.end() && !volume->second.empty()) {
    return volume->second + "/mnesia/coney";
  }
  if (geteuid() == 0 || access(kSystemDir, W_OK) == 0) return kSystemDir;
  const auto data_home = environment.find("XDG_DATA_HOME");
  if (data_home != environment.end() && !data_home->second.empty()) {
    return data_home->second + "/coney";
  }
  const auto home = environment.find("HOME");
  if (home != environment.end() && !home->second.empty()) {
    return home->second + "/.local/share/coney";
  }
  return "coney-data";
}

Environment read_environment(const char* const* variables) {
  Environment environment;
  for (; variables && *variables; ++variables) {
    const std::string_view variable = *variables;
    const size_t equals = variable.find('=');
    if (equals == variable.npos) continue;
    environment.emplace(variable.substr(0, equals), variable.substr(equals + 1));
  }
  return environment;
}

}  // namespace coney
