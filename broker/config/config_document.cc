#include "broker/config/config_document.h"

#include <fmt/format.h>

#include <algorithm>

#include "broker/config/config_key.h"

namespace coney {
namespace {

constexpr size_t kWidth = 80;

constexpr std::string_view kIntroduction = R"(# Configuration

<!-- Written by `coney --config-reference`; do not edit. -->

Coney reads the format and the key names of `rabbitmq.conf`. Settings come from these sources, and a
later source overrides an earlier one:

1. The defaults below.
2. The configuration file: `--config PATH`, otherwise `$CONEY_CONFIG`, otherwise
   `$RABBITMQ_CONFIG_FILE`, otherwise `/etc/coney/coney.conf` if it exists. If the path is a
   directory, its `*.conf` files are read in the order of their names. After the file, Coney reads
   `conf.d/*.conf` next to it, and [RabbitMQ's other files](rabbitmq-files.md).
3. The environment: first RabbitMQ's variables (see [running.md](running.md)), then Coney's own.
   Their names are `CONEY_` followed by the key in upper case with `_` for every dot, such as
   `CONEY_FRAME_MAX` or `CONEY_LISTENERS_TCP_DEFAULT`.
4. The command line: `--set key=value` and `--data-dir DIR`.

A file is encoded in UTF-8, or in UTF-16 with a byte-order mark. Its lines have these forms:

| Line | Meaning |
|---|---|
| `key = value` | Sets a key. `#` starts a comment, also after a value. |
| `key = 'value'` | A value that contains `#`, or that starts or ends with spaces. |
| `key = '''value'''` | A value that contains quotes or spans several lines. |
| `key = $(NAME)` | The environment variable or the key `NAME`. It may also be part of a value. |
| `key = $(<FILE)` | The contents of a file. The path is relative to the current file. |
| `include conf.d/*.conf` | Reads other files at this point. |

In the keys below, `$name` stands for a name of your choice. Write a dot in such a name as `\.`.

An unknown key or an invalid value is an error: the broker reports all errors and does not start. A
RabbitMQ key that has no effect in Coney causes a warning, unless the key controls access or
encryption, in which case it is [refused](#not-supported-and-refused). `coney --check-config` also
opens the login backends, reads certificates and definitions, and reports anything that would keep
the broker from starting. It does not read messages; `coney --fsck` does. Settings take effect when
the broker starts. A file may have 4 MiB, and all files together 20,000 settings.

The keys of MQTT, STOMP and the stream protocol are an exception: a value that is invalid or refused
only keeps [their listeners](listeners.md#when-a-listener-stays-closed) closed, and an unknown key
only causes a warning. So does an invalid value of one of RabbitMQ's keys for AMQP 1.0.

Keys marked *Coney* do not exist in RabbitMQ.
)";

std::string markdown_cell(std::string_view text) {
  std::string cell;
  for (const char c : text) {
    if (c == '|') cell += '\\';
    cell += c;
  }
  return cell;
}

// A default that is a value rather than an explanation is set as code.
std::string markdown_default(const ConfigKey& row) {
  if (row.fallback.empty()) return "";
  const bool words =
      row.fallback.find(' ') != row.fallback.npos && row.fallback.find(',') == row.fallback.npos;
  return words || row.key == "data_dir" ? std::string(row.fallback)
                                        : fmt::format("`{}`", row.fallback);
}

std::string markdown_row(const ConfigKey& row) {
  return fmt::format("| `{}`{} | {} | {} | {} |\n", row.key, row.coneys_own ? " *Coney*" : "",
                     markdown_default(row), markdown_cell(accepted_values(row.value)),
                     markdown_cell(row.help));
}

std::string wrapped(std::string_view text, size_t indent) {
  std::string lines;
  while (!text.empty()) {
    size_t length = text.size();
    if (length > kWidth - indent) {
      length = text.rfind(' ', kWidth - indent);
      if (length == text.npos) length = std::min(text.find(' '), text.size());
    }
    lines.append(indent, ' ').append(text.substr(0, length)).append("\n");
    text.remove_prefix(std::min(length + 1, text.size()));
  }
  return lines;
}

std::string help_row(const ConfigKey& row) {
  std::string text = fmt::format("  {}", row.key);
  if (!row.fallback.empty()) text += fmt::format(" (default: {})", row.fallback);
  std::string help(row.help);
  help.erase(std::remove(help.begin(), help.end(), '`'), help.end());
  return text + "\n" + wrapped(help, 6);
}

template <typename Row>
std::string in_sections(std::string_view heading, Row&& describe) {
  std::string text;
  const ConfigKey* previous = nullptr;
  for (const ConfigKey& row : config_keys()) {
    if (!previous || previous->section != row.section) {
      text += fmt::format(fmt::runtime(heading), kSectionNames[static_cast<size_t>(row.section)]);
    }
    text += describe(row);
    previous = &row;
  }
  return text;
}

}  // namespace

std::string configuration_help() {
  return "Configuration keys, for the file, --set key=value and CONEY_KEY variables:\n" +
         in_sections("\n{}:\n", help_row);
}

std::string configuration_markdown() {
  std::string text(kIntroduction);
  text += in_sections("\n## {}\n\n| Key | Default | Accepted | Meaning |\n|---|---|---|---|\n",
                      markdown_row);
  text +=
      "\n## Known without effect\n\n"
      "These keys are accepted with a warning. `**` stands for the rest of a key.\n\n";
  for (const std::string_view key : known_keys_without_effect())
    text += fmt::format("- `{}`\n", key);
  return text;
}

}  // namespace coney
