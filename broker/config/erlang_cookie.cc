#include "broker/config/erlang_cookie.h"

#include <algorithm>
#include <fstream>
#include <sstream>

namespace coney {
namespace {

constexpr std::string_view kErlangArguments[] = {"SERVER_ADDITIONAL_ERL_ARGS", "SERVER_ERL_ARGS",
                                                 "SERVER_START_ARGS"};

std::string cookie_in_directory(const std::string& directory) {
  std::ifstream file(directory + "/.erlang.cookie");
  std::string cookie;
  std::getline(file, cookie);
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
    const auto found = environment.find(name);
    return found == environment.end() ? std::string() : found->second;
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

bool holds_erlang_arguments(std::string_view variable) {
  return std::ranges::find(kErlangArguments, variable) != std::end(kErlangArguments);
}

}  // namespace coney
