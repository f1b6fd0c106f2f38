#include "broker/config/advanced/erlang_arguments.h"

#include <fmt/ranges.h>

#include <array>
#include <sstream>

#include "broker/config/advanced/term_keys.h"
#include "broker/config/advanced/term_values.h"
#include "broker/config/plain_text.h"
#include "broker/config/text_file.h"

namespace coney::advanced {
namespace {

// In the order of Erlang's command line.
constexpr std::array kArgumentVariables{"ERL_AFLAGS",
                                        "RABBITMQ_SERVER_ERL_ARGS",
                                        "RABBITMQ_SERVER_ADDITIONAL_ERL_ARGS",
                                        "RABBITMQ_SERVER_START_ARGS",
                                        "ERL_FLAGS",
                                        "ERL_ZFLAGS"};
constexpr std::string_view kSpaces = " \t\r\n";
constexpr std::size_t kLongestArguments = std::size_t{32} * 1024;

// A quote or a bracket that is never closed must not swallow the flags that follow it.
std::size_t word_length(std::string_view text) {
  char quote = 0;
  int depth = 0;
  std::size_t at = 0;
  for (; at < text.size() && (quote || depth > 0 || kSpaces.find(text[at]) == text.npos); ++at) {
    const char c = text[at];
    if (quote) {
      at += c == '\\' ? 1 : 0;
      if (c == quote) quote = 0;
    } else if (c == '"' || c == '\'') {
      quote = c;
    } else {
      depth += c == '[' || c == '{' ? 1 : c == ']' || c == '}' ? -1 : 0;
    }
  }
  return std::min(quote || depth > 0 ? text.find_first_of(kSpaces) : at, text.size());
}

std::string_view unquoted(std::string_view word, std::string_view quotes = "'\"") {
  const bool is_quoted =
      word.size() > 1 && word.front() == word.back() && quotes.find(word.front()) != word.npos;
  return is_quoted ? word.substr(1, word.size() - 2) : word;
}

// Single quotes are meant for a shell, and a path has often lost its double quotes to one. Any
// other text that is no term becomes a term that no key accepts.
Term term_of_argument(std::string_view word) {
  const std::string_view text = unquoted(word, "'");
  const bool is_bare = text.find_first_of("\"'[{<") == text.npos;
  const auto parsed = erlang::parse_expressions(text);
  const auto* terms = std::get_if<std::vector<Term>>(&parsed);
  if (terms && terms->size() == 1 && (!is_bare || plain_value(terms->front()) == text))
    return terms->front();
  return is_bare ? erlang::binary(text) : Term{.kind = Term::Kind::kVariable};
}

class ArgumentReader {
 public:
  ArgumentReader(std::vector<TermSource>& sources, ConfFile& files)
      : sources_(sources), files_(files) {}

  void read(const std::string& where, std::string_view text, bool may_name_file) {
    if (text.size() > kLongestArguments)
      return files_.errors.push_back({where, "the arguments are too long"});
    std::vector<std::string> ignored;
    for (const ErlangFlag& flag : split_erlang_arguments(text)) {
      if (flag.name == "-args_file" && may_name_file) {
        for (const std::string& path : flag.values) read_file(std::string(unquoted(path)));
      } else if (!take(where, flag)) {
        ignored.push_back(flag.name.empty() ? "the words before the first flag" : flag.name);
      }
    }
    if (ignored.empty()) return;
    files_.warnings.push_back({where, fmt::format("these arguments have no effect in Coney: {}",
                                                  fmt::join(ignored, ", "))});
  }

  // Of the sources that yield, the first one wins, so they go in reverse.
  void finish() {
    sources_.insert(sources_.end(), yielding_.rbegin(), yielding_.rend());
    if (link_tls_.empty()) return;
    if (files_.asks_for_link_tls.empty()) {
      return files_.warnings.push_back(
          {link_tls_.front().where, "the TLS options have no effect without -proto_dist inet_tls"});
    }
    files_.settings.insert(files_.settings.begin(), link_tls_.begin(), link_tls_.end());
  }

 private:
  void read_file(const std::string& path) {
    const FileText file = read_value_file(path);
    if (!file.error.empty()) return files_.errors.push_back({path, file.error});
    std::istringstream lines(with_line_feeds(file.text));
    std::string text;
    for (std::string line; std::getline(lines, line);) text += line.substr(0, line.find('#')) + " ";
    read(path, text, false);
  }

  // Returns false if the flag has no effect.
  bool take(const std::string& where, const ErlangFlag& flag) {
    if (flag.name == "-setcookie") return where.starts_with("RABBITMQ_");  // See erlang_cookie.h.
    if (flag.values.empty() || !flag.name.starts_with('-')) return false;
    const std::string name = flag.name.substr(1), first(unquoted(flag.values.front()));
    if (prefix_of_application(name)) {
      add_pairs(where, name, flag.values);
    } else if (name == "config") {
      for (const std::string& path : flag.values) add_config(std::string(unquoted(path)));
    } else if (name == "proto_dist" && first.ends_with("_tls")) {
      files_.asks_for_link_tls = where;
    } else if (name == "ssl_dist_optfile") {
      add_link_options(first);
    } else if (name == "ssl_dist_opt") {
      for (std::size_t n = 1; n < flag.values.size(); n += 2)
        add_link_option(where, flag.values[n - 1], unquoted(flag.values[n]));
    } else {
      return false;
    }
    return true;
  }

  void add_pairs(const std::string& where, const std::string& application,
                 const std::vector<std::string>& words) {
    const auto only = [](const std::string& name, const Term& value) {
      return erlang::list({erlang::tuple({erlang::atom(name), value})});
    };
    const bool yields = application == "rabbit" || application == "kernel";
    for (std::size_t n = 0; n < words.size(); n += 2) {
      const Term value = n + 1 < words.size() ? term_of_argument(words[n + 1])
                                              : Term{.kind = Term::Kind::kVariable};
      (yields ? yielding_ : sources_)
          .push_back({where, only(application, only(words[n], value)), yields});
    }
  }

  void add_config(std::string path) {
    if (!path.ends_with(".config")) path += ".config";
    if (std::ranges::count(sources_, path, &TermSource::name) != 0) return;
    files_.paths.push_back(path);
    sources_.insert(sources_.begin(), read_term_file(path, files_.errors));
  }

  // A faulty file only warns, because a node that has links refuses to start without a certificate.
  void add_link_options(const std::string& path) {
    const TermSource file = read_term_file(path, files_.warnings);
    for (const std::string side : {"server", "client"}) {
      const Term* options = find_property(file.applications, side);
      if (!options) continue;
      for (const Term& each : options->elements) {
        if (!is_property(each)) continue;
        add_link_option(file.place(each.position), side + "_" + each.elements[0].text,
                        each.elements[1].text);
      }
    }
  }

  void add_link_option(const std::string& where, const std::string& name, std::string_view value) {
    constexpr std::array kUsed{"server_cacertfile", "server_certfile", "server_keyfile",
                               "server_password"};
    const std::string option = name.substr(name.find('_') + 1);
    if (std::ranges::count(kUsed, name) != 0) {
      return link_tls_.push_back(
          {where, "cluster.ssl_options." + option, std::string(value), Setting::Kind::kLiteral});
    }
    if (value == "verify_peer" || (option == "fail_if_no_peer_cert" && value == "true")) return;
    const bool guards = option == "verify_fun" || (option == "crl_check" && value != "false");
    (guards ? files_.errors : files_.warnings)
        .push_back({where, name + ": this option has no effect in Coney, whose nodes always verify "
                                  "each other with the server's certificates"});
  }

  std::vector<TermSource>& sources_;
  ConfFile& files_;
  std::vector<TermSource> yielding_;
  std::vector<Setting> link_tls_;
};

}  // namespace

std::vector<ErlangFlag> split_erlang_arguments(std::string_view text) {
  // An env file of Docker, or a list in Compose, leaves the quotes around the whole value.
  text = unquoted(trimmed(text));
  std::vector<ErlangFlag> flags;
  for (std::size_t at = 0; (at = text.find_first_not_of(kSpaces, at)) != text.npos;) {
    const std::string word(text.substr(at, word_length(text.substr(at))));
    at += word.size();
    const bool is_cookie =
        !flags.empty() && flags.back().name == "-setcookie" && flags.back().values.empty();
    if ((word[0] == '-' || word[0] == '+') && word[1] >= 'A' && !is_cookie) {
      flags.push_back({word});
    } else if (word != "\\") {
      (flags.empty() ? flags.emplace_back() : flags.back()).values.push_back(word);
    }
  }
  return flags;
}

bool holds_erlang_arguments(std::string_view variable) {
  return std::ranges::count(kArgumentVariables, variable) != 0;
}

void read_erlang_arguments(const Environment& environment, std::vector<TermSource>& sources,
                           ConfFile& files) {
  ArgumentReader reader(sources, files);
  for (const char* name : kArgumentVariables)
    reader.read(name, variable_in(environment, name), true);
  reader.finish();
}

}  // namespace coney::advanced
