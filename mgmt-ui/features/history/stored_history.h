#pragma once
// This node's history file, behind a thread of its own. Used by the management's thread.

#include "mgmt-ui/base/work/store_thread.h"
#include "mgmt-ui/features/history/sampling.h"
#include "mgmt-ui/features/history/trend.h"
#include "persistence/history/history_store.h"

namespace coney::management {

class StoredHistory {
 public:
  StoredHistory(const std::filesystem::path& path, std::int64_t max_size, Mailbox& mailbox)
      : store_(path, max_size), thread_("history", mailbox) {}
  // Writes what is unfinished. REQUIRES: the management's thread has ended.
  ~StoredHistory();
  StoredHistory(const StoredHistory&) = delete;
  StoredHistory& operator=(const StoredHistory&) = delete;

  // Drops the sample if the disk is behind. The file does not grow while the disk is tight.
  void add(ClusterSample sample, bool is_disk_tight);
  // See HistoryStore::read().
  void read(history::SeriesId series, history::Period period, std::int64_t most,
            const ThenStored<history::Points>& then);

  struct Subject {
    SeriesKind kind{};  // A queue or a node.
    std::string vhost, name;

    auto operator<=>(const Subject&) const = default;
  };
  // Every open dashboard asks for trends, so they are kept for some seconds.
  void find_trends(std::vector<Subject> subjects, history::Time now,
                   const ThenStored<std::vector<Trend>>& then);

 private:
  StorageResult<Trend> read_trend(const Subject& subject, history::Time now);

  // These three belong to the store's thread.
  history::HistoryStore store_;
  std::map<Subject, Trend> trends_;
  history::Time trends_read_at_ = 0;

  unsigned unwritten_ = 0;
  StoreThread thread_;
};

}  // namespace coney::management
