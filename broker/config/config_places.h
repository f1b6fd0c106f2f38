#pragma once
// Where the files of a configuration are. Looks at the file system; called before threads.

#include <string>
#include <vector>

#include "broker/config/conf_file.h"

namespace coney {

// The file that is read when none is named and it exists.
inline constexpr std::string_view kDefaultConfigFile = "/etc/coney/coney.conf";

struct ConfigPlaces {
  // `named` is the value of --config, or empty.
  ConfigPlaces(const std::string& named, const Environment& environment);

  // Returns the path of the file in the first of the directories that has it, or an empty text.
  std::string find(std::string_view name) const;

  std::string main;  // A file, a directory, or empty. It is missing only if it was named.
  bool is_named_by_rabbitmq = false;  // By RABBITMQ_CONFIG_FILE.
  std::string classic;                // A rabbitmq.config that is read in addition, or empty.
  // That of `main`, and the one above the conf.d that RABBITMQ_CONFIG_FILES names. The second is
  // /etc/rabbitmq in the image, wherever the main file is.
  std::vector<std::string> directories;
};

// Also returns true for a dangling link, such as that to a secret which is not mounted.
bool is_present(const std::string& path);

}  // namespace coney
