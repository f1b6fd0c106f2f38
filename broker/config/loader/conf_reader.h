#pragma once
// The files of a configuration as one list of settings, in the order in which they count: a file,
// what it includes in its place, then conf.d/*.conf beside it. Reads files; called once, before
// threads.

#include <set>
#include <string>
#include <string_view>
#include <vector>

#include "broker/config/advanced/term_source.h"
#include "broker/config/conf_file.h"
#include "broker/config/config_places.h"

namespace coney {

class ConfReader {
 public:
  explicit ConfReader(const Environment& environment) : environment_(environment) {}

  // Reads the main file, what lies beside it, and the files that RabbitMQ's variables name.
  void read(const ConfigPlaces& places);
  // As if the file `name` held the text.
  void add_text(std::string_view text, const std::string& name);
  // Adds Erlang's terms and arguments last, because they take precedence.
  ConfFile take();

 private:
  void read_file(const std::string& path);
  // Reads the *.conf in name order. `is_shared`: other programs have their files there, too.
  void read_directory(const std::string& path, bool is_shared = false);
  // Files that a pattern of the shell names, or those of a directory.
  void read_all(const std::string& pattern);
  void read_terms(const std::string& path);
  bool is_new(const std::string& path);
  void include(const Setting& setting, const std::string& from);
  void report_unread(const ConfigPlaces& places);
  void fail(std::string where, std::string message) {
    all_.errors.push_back({std::move(where), std::move(message)});
  }
  void warn(std::string where, std::string message) {
    all_.warnings.push_back({std::move(where), std::move(message)});
  }

  const Environment& environment_;
  std::set<std::string> seen_;  // files are read once, whoever names them
  std::vector<advanced::TermSource> terms_;
  ConfFile all_;
};

}  // namespace coney
