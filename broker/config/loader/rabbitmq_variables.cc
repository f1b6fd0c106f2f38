#include "broker/config/loader/rabbitmq_variables.h"

#include <fmt/format.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <iterator>

#include "broker/base/log/log_config.h"
#include "broker/config/advanced/erlang_arguments.h"
#include "broker/config/text_file.h"

namespace coney {
namespace {

constexpr std::string_view kRabbitMq = "RABBITMQ_";

struct Variable {
  std::string_view name;  // without the prefix
  std::string_view key;
};
constexpr std::array kSettings = {
    Variable{"DEFAULT_USER", "default_user"},
    Variable{"DEFAULT_PASS", "default_pass"},
    Variable{"DEFAULT_VHOST", "default_vhost"},
    Variable{"PRODUCT_NAME", "product.name"},
    Variable{"PRODUCT_VERSION", "product.version"},
    Variable{"LOG_BASE", "log.dir"},
    Variable{"MNESIA_BASE", "data_dir"},
    Variable{"MNESIA_DIR", "data_dir"},
};

// Of images before RabbitMQ 3.9; these refuse them today, too. A service such as rabbitmq-ssl has
// variables with the same prefix.
bool turns_on_tls(std::string_view name) {
  if (name.find("_SERVICE_") != name.npos || name.find("SSL_PORT") != name.npos) return false;
  return name.starts_with("SSL_") || name.starts_with("MANAGEMENT_SSL_");
}

std::string host_name(bool whole) {
  std::array<char, 256> name{};
  if (gethostname(name.data(), name.size() - 1) != 0) return "localhost";
  const std::string_view host(name.data());
  return std::string(host.substr(0, whole ? host.npos : host.find('.')));
}

class Variables {
 public:
  Variables(const Environment& environment, SetByFiles files)
      : environment_(environment), files_(files) {}

  ConfFile read() {
    for (const auto& [variable, value] : environment_) {
      if (!std::string_view(variable).starts_with(kRabbitMq) || value.empty()) continue;
      variable_ = variable;
      take(std::string_view(variable).substr(kRabbitMq.size()), value);
    }
    add_listener();
    return std::move(result_);
  }

 private:
  void take(std::string_view name, const std::string& value) {
    constexpr std::array kElsewhere = {
        "CONFIG_FILE",     "CONFIG_FILES", "ADVANCED_CONFIG_FILE", "NODE_PORT",
        "NODE_IP_ADDRESS", "USE_LONGNAME", "ENABLED_PLUGINS",      "ENABLED_PLUGINS_FILE",
        "ERLANG_COOKIE",   "CONF_ENV_FILE"};
    if (is_of_a_service(name) || std::ranges::count(kElsewhere, name)) return;
    const auto setting = std::ranges::find(kSettings, name, &Variable::name);
    if (setting != kSettings.end()) return set(setting->key, value);
    if (name == "NODENAME") return set("nodename", node_name(value));
    if (name == "LOGS") return set_log(value);
    if (name == "LOG") return set_levels(value);
    if (name == "DEFAULT_USER_FILE") return set_from_file("default_user", "DEFAULT_USER", value);
    if (name == "DEFAULT_PASS_FILE") return set_from_file("default_pass", "DEFAULT_PASS", value);
    if (advanced::holds_erlang_arguments(variable_)) return;
    if (name == "USERNAME") return take_bitnami_user(value);
    if (name == "PASSWORD" || name == "PASSWORD_FILE") {
      take_bitnami_password(name, value);
    } else if (turns_on_tls(name)) {
      result_.errors.push_back(
          {variable_,
           "this variable is not supported; set the corresponding key in the configuration file"});
    } else {
      warn("this variable has no effect in Coney");
    }
  }

  bool has_value_or_file(const std::string& name) const {
    return !value_of(name).empty() || !value_of(name + "_FILE").empty();
  }

  // Only the name guest is confined to loopback, so no other name may inherit guest's password.
  void take_bitnami_user(const std::string& value) {
    if (has_value_or_file("DEFAULT_USER")) return warn("RABBITMQ_DEFAULT_USER takes precedence");
    const bool has_password = has_value_or_file("DEFAULT_PASS")
                                  ? value_of("DEFAULT_PASS") != "guest"
                                  : has_value_or_file("PASSWORD") || files_.password;
    if (has_password) return set("default_user", value);
    warn(
        "this variable is ignored without a password, so the first user is still guest with the "
        "password guest by default; set RABBITMQ_PASSWORD");
  }

  // The first user of Bitnami's image is called "user" by default.
  void take_bitnami_password(std::string_view name, const std::string& value) {
    if (has_value_or_file("DEFAULT_PASS")) return warn("RABBITMQ_DEFAULT_PASS takes precedence");
    if (!files_.user && !has_value_or_file("DEFAULT_USER") && value_of("USERNAME").empty())
      set("default_user", "user");
    name == "PASSWORD" ? set("default_pass", value)
                       : set_from_file("default_pass", "PASSWORD", value);
  }

  // A fault stops the start, because the broker would otherwise create guest.
  void set_from_file(std::string_view key, std::string_view plain, const std::string& path) {
    if (!value_of(plain).empty())
      return warn(fmt::format("{}{} takes precedence", kRabbitMq, plain));
    FileText read = read_value_file(path);
    if (!read.text.empty()) return set(key, std::move(read.text));
    result_.errors.push_back(
        {variable_, path + ": " + (read.error.empty() ? "the file is empty" : read.error)});
  }

  void set(std::string_view key, std::string value) {
    result_.settings.push_back({variable_, std::string(key), std::move(value)});
  }
  void warn(std::string message) { result_.warnings.push_back({variable_, std::move(message)}); }

  std::string value_of(std::string_view name) const {
    return variable_in(environment_, std::string(kRabbitMq).append(name));
  }

  std::string node_name(const std::string& value) const {
    if (value.find('@') != value.npos) return value;
    const std::string whole = value_of("USE_LONGNAME");
    return value + "@" + host_name(whole == "true" || whole == "yes" || whole == "1");
  }

  void set_log(const std::string& value) {
    if (value.starts_with("syslog:")) return set("log.syslog", "true");
    if (value.starts_with("exchange:"))
      return warn("Coney does not log to an exchange, so the variable is ignored");
    const bool to_console = value == "-" || value == "-stderr";
    set("log.console", to_console ? "true" : "false");
    set("log.file", to_console ? "false" : value);
    if (value == "-stderr") set("log.console.stdio", "stderr");
  }

  // "debug", or "connection=debug,queue=error"; `+color` and its like are about looks.
  void set_levels(std::string_view list) {
    while (!list.empty()) {
      const std::size_t end = std::min(list.find(','), list.size());
      const std::string_view one = list.substr(0, end);
      const std::size_t equals = one.find('=');
      list.remove_prefix(std::min(end + 1, list.size()));
      if (one.starts_with('+') || one.starts_with('-')) continue;
      const std::string_view category = one.substr(0, equals);
      if (equals != one.npos && std::ranges::count(log::kCategoryNames, category)) {
        set(fmt::format("log.{}.level", category), std::string(one.substr(equals + 1)));
      } else if (std::ranges::count(log::kLevelNames, one)) {
        set("log.default.level", std::string(one));
      } else {
        warn(fmt::format("'{}' has no effect in Coney", one));
      }
    }
  }

  void add_listener() {
    const std::string port = value_of("NODE_PORT"), address = value_of("NODE_IP_ADDRESS");
    if (port.empty() && address.empty()) return;
    variable_ = std::string(kRabbitMq) + (port.empty() ? "NODE_IP_ADDRESS" : "NODE_PORT");
    if (files_.listener) return warn("the configured listeners.tcp take precedence");
    const std::string number = port.empty() ? "5672" : port;
    set("listeners.tcp.default", address.empty() ? number : address + ":" + number);
  }

  const Environment& environment_;
  const SetByFiles files_;
  std::string variable_;  // that is being read
  ConfFile result_;
};

}  // namespace

bool is_of_a_service(std::string_view name) {
  return name.starts_with("SERVICE_") || name == "PORT" || name.starts_with("PORT_");
}

ConfFile rabbitmq_variables(const Environment& environment, SetByFiles files) {
  return Variables(environment, files).read();
}

}  // namespace coney
