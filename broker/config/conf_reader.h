#pragma once
// The files of a configuration as one list of settings, in the order in which they count: a file,
// what it includes in its place, then conf.d/*.conf beside it. Reads files; called once, before
// threads.

#include <set>
#include <string>
#include <string_view>
#include <vector>

#include "broker/config/conf_file.h"

namespace coney {

class ConfReader {
 public:
  // A file, or a directory whose *.conf are read in name order; with what lies beside it.
  void read(const std::string& path);
  // Files that a pattern of the shell names; of a directory as read().
  void read_all(const std::string& pattern);
  // As if the file `name` held the text.
  void add_text(std::string_view text, const std::string& name);
  // Names advanced.config, in place of the one that lies beside the files.
  void use_terms(std::string path) { terms_ = std::move(path); }

  // Reads advanced.config last, because it takes precedence.
  ConfFile take();

 private:
  void read_file(const std::string& path);
  void read_directory(const std::string& path);
  void include(const Setting& setting, const std::string& from);
  void look_beside(const std::string& directory);
  void fail(std::string where, std::string message) {
    all_.errors.push_back({std::move(where), std::move(message)});
  }
  void warn(std::string where, std::string message) {
    all_.warnings.push_back({std::move(where), std::move(message)});
  }

  std::set<std::string> seen_;  // files are read once, whoever names them
  std::string terms_;           // The path of advanced.config; empty if there is none.
  ConfFile all_;
};

// What a file holds. Error: the reason. Files without an end are cut off with an error.
struct FileText {
  std::string text;
  std::string error;
};
FileText read_text_file(const std::string& path);

}  // namespace coney
