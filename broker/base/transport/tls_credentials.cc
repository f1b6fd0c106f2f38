#include "broker/base/transport/tls_credentials.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <utility>

#include "broker/base/transport/peer_verifier.h"

namespace coney {

SetupResult<std::unique_ptr<TlsCredentials>> TlsCredentials::open(TlsOptions options) {
  // before loading: a change meanwhile is seen next time
  FileStates files{states_of(options), states_in(options.peers.trust_directory)};
  SetupResult<std::shared_ptr<const TlsContext>> context = TlsContext::load(options);
  if (!context) return context.error();
  return std::unique_ptr<TlsCredentials>(
      new TlsCredentials(std::move(options), files, std::move(*context)));
}

TlsCredentials::TlsCredentials(TlsOptions options, FileStates files,
                               std::shared_ptr<const TlsContext> context)
    : options_(std::move(options)),
      files_(std::move(files)),
      problems_(context->warnings()),
      current_(std::move(context)) {}

std::shared_ptr<const TlsContext> TlsCredentials::current() const {
  std::lock_guard lock(mutex_);
  return current_;
}

bool TlsCredentials::have_files_changed(Clock::time_point now) {
  FileStates files{states_of(options_), files_.trusted};
  const PeerRules& peers = options_.peers;
  if (peers.trust_interval.count() != 0 && now >= trusted_at_ + peers.trust_interval) {
    files.trusted = states_in(peers.trust_directory);
    trusted_at_ = now;
  }
  return std::exchange(files_, files) != files;
}

TlsReloadResult TlsCredentials::reload_if_changed() {
  const Clock::time_point now = Clock::now();
  const bool has_changed = have_files_changed(now);
  if (!has_changed && (problems_.empty() || now < retry_at_)) return {};
  if (has_changed) changed_at_ = now;
  retry_at_ = now + std::min<Clock::duration>(now - changed_at_, std::chrono::minutes(1));
  SetupResult<std::shared_ptr<const TlsContext>> context = TlsContext::load(options_);
  // A fault in the server's own files must not delay a revocation.
  std::vector<std::string> problems =
      context ? (*context)->warnings()
              : reload_peer_rules(current()->native(), options_.ca_certificate_file);
  if (!context) problems.insert(problems.begin(), context.error().reason);
  if (std::exchange(problems_, problems) == problems && !has_changed) return {};
  if (!context) return {TlsReload::kFailed, fmt::to_string(fmt::join(problems, "; "))};
  share_peer_rules(current()->native(), (*context)->native());
  std::lock_guard lock(mutex_);
  current_ = std::move(*context);
  return {TlsReload::kReloaded, {}};
}

std::vector<FileState> TlsCredentials::states_in(const std::string& directory) {
  if (directory.empty()) return {};
  std::vector<FileState> states{state_of_file(directory)};
  if (const auto files = files_in(directory)) {
    for (const std::string& file : *files) states.push_back(state_of_file(file));
  }
  return states;
}

std::vector<FileState> TlsCredentials::states_of(const TlsOptions& options) {
  std::vector<FileState> states{state_of_file(options.certificate_file),
                                state_of_file(options.key_file),
                                state_of_file(options.ca_certificate_file)};
  for (const std::string& directory : options.peers.crl_directories) {
    for (const FileState& state : states_in(directory)) states.push_back(state);
  }
  return states;
}

}  // namespace coney
