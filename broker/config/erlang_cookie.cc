#include "broker/config/erlang_cookie.h"

#include <algorithm>
#include <sstream>

#include "broker/config/text_file.h"

namespace coney {
namespace {

constexpr std::string_view kErlangArguments[] = {"SERVER_ADDITIONAL_ERL_ARGS", "SERVER_ERL_ARGS",
                                                 "SERVER_START_ARGS"};

std::string cookie_in_directory(const std::string& directory) {
  std::string cookie = read_text_file(directory + "/.erlang.cookie").text;
  cookie = cookie.substr(0, cookie.find('\n'));
  while (cookie.ends_with('\r') || cookie.ends_with(' ')) cookie.pop_back();
  return cookie;
}

// Quotes around the cookie belong to the shell or to YAML.
std::string cookie_in_arguments(const std::string& arguments) {
  std::istringstream words(arguments);
  std::string word, cookie;
  while (words >> word && word != "-setcookie") {
  }
  words >> cookie;
  const bool is_quoted = cookie.size() > 2 && cookie.front() == cookie.back() &&
                         (cookie.front() == '"' || cookie.front() == '\'');
  return is_quoted ? cookie.substr(1, cookie.size() - 2) : cookie;
}

}  // namespace

std::string find_erlang_cookie(const std::string& data_dir, const Environment& environment,
                               bool expects_cluster) {
  const auto variable = [&environment](const std::string& name) {
    return variable_in(environment, name);
  };
  std::string cookie = cookie_in_directory(data_dir);
  for (const std::string_view name : kErlangArguments) {
    if (cookie.empty()) cookie = cookie_in_arguments(variable("RABBITMQ_" + std::string(name)));
  }
  if (cookie.empty()) cookie = variable("RABBITMQ_ERLANG_COOKIE");
  if (!expects_cluster) return cookie;
  for (const std::string& directory : {variable("HOME"), std::string("/var/lib/rabbitmq")}) {
    if (cookie.empty() && !directory.empty()) cookie = cookie_in_directory(directory);
  }
  return cookie;
}

}  // namespace coney
