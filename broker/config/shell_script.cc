#include "broker/config/shell_script.h"

#include <fcntl.h>
#include <poll.h>
#include <spawn.h>
#include <sys/wait.h>

#include <array>
#include <chrono>
#include <csignal>
#include <cstring>
#include <sstream>

#include "broker/base/transport/file_descriptor.h"
#include "broker/config/text_file.h"

namespace coney {
namespace {

// The output is the script's standard error, the variables and an empty entry, each ended by a NUL.
// The script travels in a variable, because other users can read a command line.
constexpr const char* kShellCommand =
    R"(alias source=.; )"
    R"(exec 2>&1 </dev/null; run() { eval "$CONEY_SCRIPT"; }; set -a; run >/dev/null; )"
    R"(exec 2>/dev/null; unset CONEY_SCRIPT; printf '\0'; /usr/bin/env -0 && printf '\0')";
constexpr std::string_view kEndOfVariables("\0\0", 2);

// The shell leads a process group, so that its children can be ended with it.
SetupResult<pid_t> start_shell(const std::string& script, const Environment& environment,
                               int output) {
  std::vector<std::string> variables{"CONEY_SCRIPT=" + script};
  for (const auto& [name, value] : environment)
    variables.emplace_back(name).append("=").append(value);
  std::vector<char*> pointers(variables.size() + 1);
  std::ranges::transform(variables, pointers.begin(),
                         [](std::string& each) { return each.data(); });
  const std::array<const char*, 4> words{"sh", "-c", kShellCommand, nullptr};
  posix_spawn_file_actions_t actions;
  posix_spawnattr_t attributes;
  ::posix_spawn_file_actions_init(&actions);
  ::posix_spawn_file_actions_adddup2(&actions, output, STDOUT_FILENO);
  ::posix_spawnattr_init(&attributes);
  ::posix_spawnattr_setflags(&attributes, POSIX_SPAWN_SETPGROUP);
  pid_t shell = 0;
  const int error = ::posix_spawn(&shell, "/bin/sh", &actions, &attributes,
                                  const_cast<char* const*>(words.data()), pointers.data());
  ::posix_spawnattr_destroy(&attributes);
  ::posix_spawn_file_actions_destroy(&actions);
  if (error == 0) return shell;
  return SetupError{std::string("cannot run /bin/sh: ") + std::strerror(error)};
}

FileText read_shell_output(int pipe) {
  using Clock = std::chrono::steady_clock;
  const auto deadline = Clock::now() + std::chrono::seconds(5);
  std::string text;
  std::array<char, 4096> part{};
  while (!text.ends_with(kEndOfVariables)) {
    pollfd readable{.fd = pipe, .events = POLLIN};
    const auto left = static_cast<int>((deadline - Clock::now()) / std::chrono::milliseconds(1));
    if (left <= 0 || ::poll(&readable, 1, left) == 0)
      return {{}, "the script has not ended within five seconds"};
    const ssize_t count = ::read(pipe, part.data(), part.size());
    if (count <= 0)
      return {{}, "the script has a syntax error or exits; run it with sh to see why"};
    text.append(part.data(), static_cast<std::size_t>(count));
    if (text.size() > kLongestConfigFile) return {{}, "the script prints too much"};
  }
  return {text, {}};
}

ScriptOutcome outcome_in(const std::string& output, const Environment& before) {
  constexpr std::array kOfTheShell{"", "_", "PWD", "OLDPWD", "SHLVL"};
  std::istringstream entries(output);
  std::string entry;
  std::getline(entries, entry, '\0');
  ScriptOutcome outcome{.has_complained = !entry.empty()};
  while (std::getline(entries, entry, '\0')) {
    const std::size_t equals = entry.find('=');
    const std::string name = entry.substr(0, equals), value = entry.substr(equals + 1);
    if (std::ranges::count(kOfTheShell, name) == 0 && value != variable_in(before, name))
      outcome.assigned[name] = value;
  }
  return outcome;
}

}  // namespace

SetupResult<ScriptOutcome> run_shell_script(const std::string& script,
                                            const Environment& environment) {
  if (script.find('\0') != script.npos) return SetupError{"the script contains a NUL byte"};
  std::array<int, 2> ends{};
  if (::pipe2(ends.data(), O_CLOEXEC) != 0) return SetupError{std::strerror(errno)};
  const FileDescriptor from_shell(ends[0]);
  const auto shell = start_shell(script, environment, FileDescriptor(ends[1]).get());
  if (!shell) return shell.error();
  const FileText output = read_shell_output(from_shell.get());
  ::killpg(*shell, SIGKILL);
  ::waitpid(*shell, nullptr, 0);
  if (!output.error.empty()) return SetupError{output.error};
  return outcome_in(output.text, environment);
}

}  // namespace coney
