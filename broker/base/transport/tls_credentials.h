#pragma once
// The TLS context that new connections of a listener use, renewed when its files change on disk;
// sessions that exist keep theirs. One of the few objects that threads share: current() takes a
// mutex for the time of a pointer copy, once per accepted connection.

#include <memory>
#include <mutex>
#include <string>

#include "broker/base/transport/der_files.h"
#include "broker/base/transport/setup_error.h"
#include "broker/base/transport/tls_context.h"

namespace coney {

enum class TlsReload { kUnchanged, kReloaded, kFailed };

struct TlsReloadResult {
  TlsReload outcome = TlsReload::kUnchanged;
  std::string reason;  // kFailed
};

class TlsCredentials {
 public:
  static SetupResult<std::unique_ptr<TlsCredentials>> open(TlsOptions options);

  // Any thread.
  std::shared_ptr<const TlsContext> current() const;

  // Loads the files again when one of them was replaced or written since the last try. When that
  // fails, the old context stays and the reason is told once. A failure or a warning may pass, as a
  // lack of descriptors does, so further tries follow at intervals that grow to a minute.
  // One thread only (a timer's); it reads files.
  TlsReloadResult reload_if_changed();

 private:
  struct FileStates {
    std::vector<FileState> others, trusted;
    bool operator==(const FileStates&) const = default;
  };

  using Clock = std::chrono::steady_clock;

  TlsCredentials(TlsOptions options, FileStates files, std::shared_ptr<const TlsContext> context);

  bool have_files_changed(Clock::time_point now);

  static std::vector<FileState> states_in(const std::string& directory);
  // Leaves out the trust store, which may be large.
  static std::vector<FileState> states_of(const TlsOptions& options);

  const TlsOptions options_;
  FileStates files_;  // as they were before the last try to load them
  Clock::time_point trusted_at_ = Clock::now(), changed_at_ = trusted_at_, retry_at_{};
  std::vector<std::string> problems_;  // The warnings and the error of the last try.
  mutable std::mutex mutex_;
  std::shared_ptr<const TlsContext> current_;  // guarded by mutex_
};

}  // namespace coney
