#pragma once
// The exports that this node is making for backups of the cluster
// (persistence/backup/live_export.h). A thread of their own reads the disk. Used by the
// management's thread.
//
// The steps answer 404 for an unknown export, 409 if they come out of order, and 503 if the node
// cannot go on. An export that nobody has asked for in two minutes is dropped.

#include <map>

#include "mgmt-ui/base/work/store_thread.h"
#include "mgmt-ui/views/services/services.h"
#include "persistence/backup/live_export.h"

namespace coney::management::backup {

class Exports final : public Component {
 public:
  Exports(Services& services, Mailbox& mailbox)
      : services_(services), thread_("backup export", mailbox) {}
  void tick() override;

  // Both replace an export with the same id.
  void begin_definitions(const std::string& id, const Respond& respond);
  void begin_queues(const std::string& id, const Respond& respond);
  void cut(const std::string& id, const Respond& respond);
  // Answers at once. read() answers 202 until the log has been read.
  Answer select(const std::string& id, ExportOrder order);
  // `offset` is the number of bytes that the caller has had. Answers 204 at the end.
  void read(const std::string& id, std::uint64_t offset, std::size_t most, const Respond& respond);
  void drop(const std::string& id);

  // Services::keep_log_files() for the backup of this node alone. The log has only one lease, which
  // that backup and the exports must not end for each other.
  LogPosition keep_log_for_command(std::chrono::seconds time);

 private:
  enum class Stage : std::uint8_t { kBegun, kCutOnce, kCutTwice, kSelected };
  struct Export {
    std::shared_ptr<LiveExport> files;  // Only the thread uses the object.
    Stage stage{};
    bool needs_log = false, is_busy = false;
    unsigned idle_ticks = 0;
    std::uint64_t offset = 0;
    std::string failure{};
  };
  using ExportPtr = std::shared_ptr<Export>;
  using Work = std::function<StorageResult<void>(LiveExport&)>;

  ExportPtr make(const std::string& id, Stage stage);
  std::optional<Answer> check_step(const std::string& id, Stage first, Stage last);
  void run(const ExportPtr& one, const Work& work, const Respond& respond);
  void drop_idle(unsigned ticks);
  bool is_log_needed() const;
  LogPosition renew_lease();

  Services& services_;
  std::map<std::string, ExportPtr> exports_;
  std::chrono::steady_clock::time_point command_needs_log_until_;
  StoreThread thread_;
};

}  // namespace coney::management::backup
