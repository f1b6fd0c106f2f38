#pragma once
// The command line of `coney`, read into what to do next. Prints nothing and never exits: main()
// prints `output`, does the task and, without one, returns `exit_code`. Called once, before
// threads.

#include <optional>
#include <string>

#include "broker/config/loader/config_loader.h"

namespace coney {

struct CommandLine {
  bool run = false;       // start a broker with loaded.config; loaded.warnings belong into its log
  bool detached = false;  // With `run`: the broker goes into the background.
  std::optional<std::string> restored;  // With `run`: restore this backup first.
  std::optional<std::string> exported;  // print the definitions of this data directory
  std::optional<std::string> checked;   // read this data directory and tell what is in it
  bool check = false;   // see whether a broker starts with loaded.config, then print report_of()
  std::string output;   // help, version or errors, with its line ends
  int exit_code = 0;    // 0, 1: the configuration is wrong, 2: the command line is wrong
  LoadedConfig loaded;  // when the command line was understood and the configuration was read
};

// What --check-config prints and ends with.
CommandLine report_of(const LoadedConfig& loaded);

CommandLine parse_command_line(int argc, const char* const* argv, const Environment& environment);

}  // namespace coney
