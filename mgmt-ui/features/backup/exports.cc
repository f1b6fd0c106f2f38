#include "mgmt-ui/features/backup/exports.h"

#include <algorithm>
#include <boost/json.hpp>

#include "persistence/free_memory.h"

namespace coney::management::backup {
namespace {

Answer cannot_export(std::string_view reason) {
  return error_answer(503, "service_unavailable", boost::json::string(reason));
}
Answer too_many_exports() {
  return cannot_export("the node is busy with two other backups");
}
Answer out_of_order() {
  return error_answer(409, "conflict", "the export is at another step");
}

}  // namespace

void Exports::tick() {
  constexpr unsigned kAbandoned = 120;
  for (const auto& [id, one] : exports_) ++one->idle_ticks;
  drop_idle(kAbandoned);
  if (is_log_needed()) renew_lease();
}

void Exports::begin_definitions(const std::string& id, const Respond& respond) {
  const ExportPtr one = make(id, Stage::kSelected);
  one ? run(one, &LiveExport::select_definitions, respond) : respond(too_many_exports());
}

void Exports::begin_queues(const std::string& id, const Respond& respond) {
  if (services_.alarms().memory) return respond(cannot_export("the node has a memory alarm"));
  const ExportPtr one = make(id, Stage::kBegun);
  if (!one) return respond(too_many_exports());
  one->needs_log = true;
  renew_lease();
  run(one, &LiveExport::begin, respond);
}

void Exports::cut(const std::string& id, const Respond& respond) {
  if (auto refusal = check_step(id, Stage::kBegun, Stage::kCutOnce))
    return respond(std::move(*refusal));
  const ExportPtr one = exports_.at(id);
  one->stage = one->stage == Stage::kBegun ? Stage::kCutOnce : Stage::kCutTwice;
  run(one, [end = renew_lease()](LiveExport& files) { return files.cut(end); }, respond);
}

Answer Exports::select(const std::string& id, ExportOrder order) {
  if (auto refusal = check_step(id, Stage::kCutOnce, Stage::kCutTwice)) return std::move(*refusal);
  const ExportPtr one = exports_.at(id);
  one->stage = Stage::kSelected;
  const auto release_log = [this, one](const Answer&) {
    one->needs_log = false;
    renew_lease();
  };
  run(
      one, [order = std::move(order)](LiveExport& files) { return files.select(order); },
      release_log);
  return no_content();
}

void Exports::read(const std::string& id, std::uint64_t offset, std::size_t most,
                   const Respond& respond) {
  if (auto refusal = check_step(id, Stage::kSelected, Stage::kSelected))
    return respond(std::move(*refusal));
  const ExportPtr one = exports_.at(id);
  if (offset != one->offset) return respond(out_of_order());
  const auto piece = std::make_shared<std::string>();
  const auto work = [piece, most](LiveExport& files) {
    *piece = files.read(most);
    return StorageResult<void>();
  };
  run(one, work, [one, piece, respond](const Answer& without_bytes) {
    one->offset += piece->size();
    respond(piece->empty() ? without_bytes
                           : Answer{200, std::move(*piece), "application/octet-stream"});
  });
}

// Closing the last descriptor of a deleted file can take long, so the thread does it.
void Exports::drop(const std::string& id) {
  const auto dropped = exports_.extract(id);
  if (!dropped) return;
  auto close = [files = std::move(dropped.mapped()->files)]() mutable {
    files.reset();
    release_free_memory();
    return StorageResult<void>();
  };
  thread_.run<void>(std::move(close), [](const auto&) {});
  renew_lease();
}

LogPosition Exports::keep_log_for_command(std::chrono::seconds time) {
  command_needs_log_until_ = std::chrono::steady_clock::now() + time;
  return renew_lease();
}

// Each export may have the messages of the whole log in memory.
Exports::ExportPtr Exports::make(const std::string& id, Stage stage) {
  constexpr std::size_t kMostExports = 2;
  constexpr unsigned kDisplaceable = 5;
  drop(id);
  if (exports_.size() == kMostExports) drop_idle(kDisplaceable);
  if (exports_.size() == kMostExports) return nullptr;
  const DataDirectoryPaths data(services_.config().data_dir);
  return exports_[id] = std::make_shared<Export>(Export{std::make_shared<LiveExport>(data), stage});
}

std::optional<Answer> Exports::check_step(const std::string& id, Stage first, Stage last) {
  const auto found = exports_.find(id);
  if (found == exports_.end()) return not_found("the node has dropped the export");
  Export& one = *found->second;
  one.idle_ticks = 0;
  if (!one.failure.empty()) return cannot_export(one.failure);
  if (one.stage < first || one.stage > last) return out_of_order();
  if (one.is_busy) return one.stage == Stage::kSelected ? empty_answer(202) : out_of_order();
  return std::nullopt;
}

void Exports::run(const ExportPtr& one, const Work& work, const Respond& respond) {
  assert(!one->is_busy && one->files);
  one->is_busy = true;
  const auto guarded = [work, files = one->files] {
    StorageResult<void> done =
        StorageError{StorageErrorCode::kIo, "the export has failed; see the node's log"};
    attempt([&] { done = work(*files); });
    return done;
  };
  thread_.run<void>(guarded, [one, respond](const StorageResult<void>& done) {
    one->is_busy = false;
    if (!done) one->failure = done.error().message;
    respond(done ? no_content() : cannot_export(one->failure));
  });
}

void Exports::drop_idle(unsigned ticks) {
  for (const auto& [id, one] : std::map(exports_)) {
    if (one->idle_ticks >= ticks) drop(id);
  }
}

bool Exports::is_log_needed() const {
  return std::ranges::any_of(exports_, [](const auto& each) { return each.second->needs_log; });
}

LogPosition Exports::renew_lease() {
  using std::chrono::seconds;
  const auto for_command =
      std::chrono::ceil<seconds>(command_needs_log_until_ - std::chrono::steady_clock::now());
  return services_.keep_log_files(std::max(for_command, seconds(is_log_needed() ? 60 : 0)));
}

}  // namespace coney::management::backup
