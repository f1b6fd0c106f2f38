#include "broker/server/initial_definitions.h"

#include <fmt/format.h>

#include <csignal>
#include <future>
#include <thread>

#include "broker/access/login/http/http_client.h"
#include "broker/server/signals.h"
#include "broker/topology/definitions/definition_sources.h"
#include "broker/topology/definitions/definitions_file.h"
#include "broker/topology/own_parameters.h"
#include "broker/topology/topology.h"
#include "persistence/thread_name.h"

namespace coney {
namespace {

std::string faults_text(const std::string& path, const JsonErrors& errors) {
  std::string faults = path;
  for (const auto& [pointer, message] : errors.all()) {
    faults += fmt::format("{}{}: {}", pointer.empty() ? "" : "\n  ", pointer, message);
  }
  return faults;
}

std::optional<std::string> import_text(const std::string& source, std::string_view text,
                                       const Config& config, Topology& topology,
                                       const TellImport& tell) {
  auto read = parse_definitions(text, {.vhost = {}, .passwords = config.passwords});
  if (!read) return faults_text(source, read.error());
  if (auto failure = topology.import(read->definitions)) return source + ": " + *failure;
  tell(source, read->warnings);
  return std::nullopt;
}

std::optional<std::string> import_files(const Config& config, Topology& topology,
                                        const TellImport& tell) {
  const auto files = definition_files(config.load_definitions);
  if (!files) return files.error().message;
  for (const std::string& file : *files) {
    const auto text = read_file(file);
    if (!text) return text.error().message;
    if (auto failure = import_text(file, *text, config, topology, tell)) return failure;
  }
  return std::nullopt;
}

// Another thread waits for the server, so that this one can take signals.
SetupResult<HttpReply> download(const HttpUrl& url, const TlsConfig& tls) {
  auto client = HttpClient::open(
      {.files = tls},
      {.request = std::chrono::minutes(1), .body = kLongestDefinitions, .may_leave_host = true});
  if (!client) return SetupError{"definitions.tls: " + client.error().reason};
  std::packaged_task<SetupResult<HttpReply>()> task([url, own = std::move(*client)] {
    name_this_thread("download");
    return own->request(url);
  });
  auto reply = task.get_future();
  std::thread thread(std::move(task));
  while (reply.wait_for(std::chrono::seconds(0)) != std::future_status::ready) {
    const int signal = wait_for_signal(std::chrono::milliseconds(20));
    if (signal != SIGTERM && signal != SIGINT) continue;
    thread.detach();
    return SetupError{"a signal has ended the download of " + url.shown()};
  }
  thread.join();
  return reply.get();
}

std::optional<std::string> import_url(const Config& config, Topology& topology,
                                      const TellImport& tell) {
  const auto url = HttpUrl::parse(config.definitions_url);
  if (!url) return "definitions.https.url is no https URL";
  const auto reply = download(*url, config.definitions_tls);
  if (!reply) return reply.error().reason;
  if (reply->status / 100 != 2)
    return fmt::format("{} has answered with status {}", url->shown(), reply->status);
  return import_text(url->shown(), reply->body, config, topology, tell);
}

}  // namespace

std::optional<std::string> add_initial_definitions(const Config& config, Topology& topology,
                                                   const TellImport& tell) {
  const bool has_files = !config.load_definitions.empty(),
             has_url = !config.definitions_url.empty();
  auto failure = topology.import(missing_own_parameters(topology.catalog(), config));
  if (!failure && has_files) failure = import_files(config, topology, tell);
  if (!failure && has_url) failure = import_url(config, topology, tell);
  // As with RabbitMQ, a definitions file brings its own users and vhosts.
  if (failure || has_files || has_url) return failure;
  const auto refusal = config.passwords.refusal_of(config.defaults.password);
  if (refusal && topology.catalog().vhosts().empty()) return "default_pass: " + *refusal;
  return topology.create_defaults(config.defaults);
}

}  // namespace coney
