#include <fcntl.h>
#include <fmt/format.h>
#include <fmt/ranges.h>
#include <unistd.h>

#include <iterator>
#include <map>
#include <ostream>

#include "broker/base/transport/file_descriptor.h"
#include "broker/topology/definitions/definition_sources.h"
#include "mgmt-ui/base/http/request.h"
#include "mgmt-ui/cli/command/json_argument.h"
#include "mgmt-ui/cli/command/waiting.h"
#include "mgmt-ui/cli/commands/commands.h"

namespace coney::cli::definitions {

namespace json = boost::json;

namespace {

constexpr Option kExportOptions[] = {{"format"}};
constexpr Option kImportOptions[] = {
    {"format"}, {"skip-if-unchanged", 0, Option::Kind::kFlag}, {"check", 0, Option::Kind::kFlag}};

std::string definitions_path(const Context& context) {
  if (!context.arguments.has("vhost")) return "/api/definitions";
  return api_path({"definitions", context.vhost()});
}

// There are password hashes in it: for the owner's eyes alone.
Outcome write_file(const std::string& path, std::string_view text) {
  FileDescriptor file(::open(path.c_str(), O_WRONLY | O_CREAT | O_TRUNC | O_CLOEXEC, 0600));
  std::size_t written = 0;
  while (file && written != text.size()) {
    const ssize_t count = ::write(file.get(), text.data() + written, text.size() - written);
    if (count < 0 && errno == EINTR) continue;
    if (count < 0) break;
    written += static_cast<std::size_t>(count);
  }
  if (!file || written != text.size() || ::fsync(file.get()) != 0) {
    return error(ExitCode::kCannotCreate,
                 fmt::format("cannot write {}: {}", path, std::strerror(errno)));
  }
  return Done{};
}

Outcome export_definitions(Context& context) {
  Waiting waiting(context.progress, "Exporting definitions", context.interactive);
  auto reply = context.node.send({.target = definitions_path(context)});
  if (!reply) return reply.error();
  const std::string& path = context.argument(0);
  if (path == "-") return Document{json::parse(reply->body), reply->body};
  return write_file(path, reply->body);
}

bool is_from_input(const Context& context) {
  return context.count() == 0 || context.argument(0) == "-";
}

// All of it, or nothing when there is a fault in it. The result is what the node has to say.
Result<std::string> import_text(Context& context, std::string text) {
  const bool check = context.arguments.has("check");
  Waiting waiting(context.progress,
                  fmt::format("Importing {:.1f} MB", static_cast<double>(text.size()) / 1e6),
                  context.interactive);
  auto reply = context.node.send(
      {.method = "POST",
       .target = definitions_path(context) + (check ? "?dry_run=true" : "?warnings=true"),
       .body = std::move(text),
       .headers = {{"content-type", "application/json"}}});
  if (reply) return std::move(reply->body);
  Failure failure = reply.error();
  if (failure.code == ExitCode::kUnavailable) failure.code = ExitCode::kDataError;
  return failure;
}

// What of it was left out or does nothing there.
void print_warnings(const Context& context, std::string_view answer) {
  boost::system::error_code failed;
  const json::value body = json::parse(answer, failed);
  const json::value* warnings =
      body.is_object() ? body.get_object().if_contains("warnings") : nullptr;
  if (!warnings || !warnings->is_array() || context.arguments.quiet()) return;
  for (const json::value& warning : warnings->get_array()) {
    context.progress << "Warning: " << json::value_to<std::string>(warning) << std::endl;
  }
}

// The files of a directory come one after the other.
Result<std::vector<std::string>> import_all(Context& context,
                                            const std::vector<std::string>& files) {
  std::vector<std::string> answers;
  for (const std::string& file : files) {
    auto text = read_file(file);
    if (!text) return error(ExitCode::kNoInput, "cannot read " + text.error().message);
    auto answer = import_text(context, std::move(*text));
    if (!answer) {
      Failure failure = answer.error();
      failure.text += "\nin " + file;
      return failure;
    }
    answers.push_back(std::move(*answer));
  }
  return answers;
}

Result<std::vector<std::string>> import_input(Context& context) {
  auto answer =
      import_text(context, std::string(std::istreambuf_iterator<char>(context.input), {}));
  if (!answer) return answer.error();
  return std::vector<std::string>{std::move(*answer)};
}

Result<std::vector<std::string>> import_files(Context& context) {
  const auto files = definition_files(context.argument(0));
  if (!files) return error(ExitCode::kNoInput, "cannot read " + files.error().message);
  return import_all(context, *files);
}

// One line for each difference, and a summary.
std::string comparison_text(const json::object& comparison) {
  const auto text = [](const json::value& value) { return json::value_to<std::string>(value); };
  std::string lines;
  std::map<std::string, std::size_t> counts;
  for (const json::value& one : comparison.at("differences").as_array()) {
    const json::value* vhost = one.as_object().if_contains("vhost");
    ++counts[text(one.at("change"))];
    lines +=
        fmt::format("{:9} {} '{}'{}\n", text(one.at("change")), text(one.at("what")),
                    text(one.at("name")), vhost ? fmt::format(" in vhost '{}'", text(*vhost)) : "");
  }
  for (const json::value& warning : comparison.at("warnings").as_array())
    lines += fmt::format("Warning: {}\n", text(warning));
  if (const json::value* refusal = comparison.if_contains("refused"))
    return lines + "The import would be refused: " + text(*refusal);
  if (counts.empty()) return lines + "The import would change nothing.";
  return lines +
         fmt::format(
             "The import would add {}, change {}, and leave {} as they are because of a conflict.",
             counts["add"], counts["change"], counts["conflict"]);
}

// The JSON is a file's comparison, or a list of them for several files.
Document comparisons_of(const std::vector<std::string>& answers) {
  json::array all;
  std::vector<std::string> texts;
  texts.reserve(answers.size());
  for (const std::string& answer : answers)
    texts.push_back(comparison_text(all.emplace_back(json::parse(answer)).as_object()));
  return {all.size() == 1 ? all.front() : json::value(all),
          fmt::format("{}", fmt::join(texts, "\n\n"))};
}

// Scripts that name no formatter get one line of JSON for each file.
Outcome check_report(const Context& context, const std::vector<std::string>& answers) {
  if (context.output_is_terminal || context.arguments.has("formatter")) {
    return comparisons_of(answers);
  }
  return Message{fmt::format("{}", fmt::join(answers, "\n"))};
}

Outcome import_definitions(Context& context) {
  auto answers = is_from_input(context) ? import_input(context) : import_files(context);
  if (!answers) return answers.error();
  if (context.arguments.has("check")) return check_report(context, *answers);
  for (const std::string& answer : *answers) print_warnings(context, answer);
  return Message{"Successfully imported the definitions"};
}

std::optional<std::string> check_format(const Arguments& arguments) {
  const std::string format = arguments.text_or("format", "json");
  if (format == "json" || format == "JSON") return std::nullopt;
  return fmt::format("definitions must be in JSON format, not {}", format);
}

std::string announce_export(const Context& context) {
  if (context.argument(0) == "-") return "";
  return fmt::format("Exporting definitions in JSON to a file at \"{}\" ...", context.argument(0));
}
std::string announce_import(const Context& context) {
  if (is_from_input(context)) {
    return "Importing definitions in JSON from standard input ...";
  }
  return fmt::format("Importing definitions in JSON from a file at \"{}\" ...",
                     context.argument(0));
}

constexpr Command kCommands[] = {
    {.name = "export_definitions",
     .usage = "<file_path | \"-\"> [--vhost <vhost>] [--format <json | erlang>] "
              "[--timeout <timeout>]",
     .help =
         "Writes the definitions of the node, or of a virtual host, to a file or standard output",
     .min_arguments = 1,
     .max_arguments = 1,
     .run = export_definitions,
     .announce = announce_export,
     .options = kExportOptions,
     .check = check_format,
     .timeout = 600},
    {.name = "import_definitions",
     .usage = "[<file_path | directory | \"-\">] [--vhost <vhost>] [--check] "
              "[--format <json | erlang>] [--skip-if-unchanged] [--timeout <timeout>]",
     .help = "Imports definitions from a file, or from all *.json files in a directory; --check "
             "only shows what would change",
     .max_arguments = 1,
     .run = import_definitions,
     .announce = announce_import,
     .options = kImportOptions,
     .check = check_format,
     .timeout = 600},
};

}  // namespace

}  // namespace coney::cli::definitions

std::span<const coney::cli::Command> coney::cli::definition_commands() {
  return definitions::kCommands;
}
