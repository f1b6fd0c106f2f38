#include "mgmt-ui/features/backup/collector.h"

#include <algorithm>
#include <random>
#include <set>
#include <thread>

#include "broker/model/arguments/resource_text.h"
#include "persistence/backup/backup.h"
#include "persistence/backup/file_copy.h"
#include "persistence/backup/queue_import.h"
#include "persistence/definitions/definition_store.h"

namespace coney::management::backup {
namespace {

namespace json = boost::json;
using findings::Row;
using namespace std::chrono_literals;

json::value parsed_body(const StepReply& reply) {
  boost::system::error_code ignored;
  return json::parse(reply.body, ignored);
}

class Collector {
 public:
  Collector(const CollectorPorts& ports, Run& run) : ports_(ports), run_(run) {}

  StorageResult<void> collect() {
    auto done = begin_backup(target_);
    if (done) done = take_definitions();
    for (bool is_last = false; done && !is_last && !missing_.empty(); ++round_) {
      done = find_sources();
      // The last round takes whatever can be had.
      is_last = round_ == kLastRound || assign(false).empty();
      if (!assign(is_last).empty()) extend_copied_queues();
      if (done) done = take_round(is_last);
    }
    return done ? finish() : done;
  }

 private:
  static constexpr unsigned kLastRound = 3;
  // A node syncs within this time what it has accepted without a confirm, such as acknowledgements.
  static constexpr auto kUntilSynced = 250ms;

  struct Queue {
    std::string name, trouble{};
    std::vector<std::string> current{}, stale{};
    std::multiset<std::string> tried{};  // The nodes that have failed since the last copy.
    bool was_copied = false;
  };
  using Shares = std::map<std::string, std::vector<StoredQueueId>>;  // By node.
  using RemoteExports = std::map<std::string, RemoteExport>;

  StorageResult<void> take_definitions() {
    RemoteExports one;
    RemoteExport& remote = one.try_emplace(run_.node, ports_.ask, run_.node, id_).first->second;
    const json::value begun = parsed_body(remote.step("definitions"));
    if (auto done = read_all(one); !done) return done;
    if (!remote.failure().empty()) return StorageError{StorageErrorCode::kIo, remote.failure()};
    if (!Row(begun)["current"].is(true))
      run_.gaps.push_back("the definitions: " + run_.node +
                          " has no majority, so they may be outdated");
    const auto stored = DefinitionStore::read(target_.definitions_path());
    if (!stored) return stored.error();
    for (std::size_t at = 0; const QueueRecord& queue : stored->definitions.queues)
      missing_[stored->queue_ids[at++]] = {queue_text(queue.name, queue.vhost)};
    return {};
  }

  // A queue without a row is temporary, or has been deleted meanwhile.
  StorageResult<void> find_sources() {
    if (round_ != 0) std::this_thread::sleep_for(1s);
    const StepReply reply = ports_.ask(run_.node, "sources", {{"all", round_ != 0}});
    const json::value rows = parsed_body(reply);
    if (reply.status == 0 || !rows.is_array())
      return StorageError{StorageErrorCode::kIo, run_.node + ": " + reply.body.substr(0, 1000)};
    auto known = std::exchange(missing_, {});
    known.merge(copied_);
    for (const Row& row : Row(rows).items()) {
      auto found = known.extract(StoredQueueId{static_cast<std::uint64_t>(row["id"].number())});
      if (!found) continue;
      Queue& queue = found.mapped();
      queue.trouble = row["trouble"].text();
      queue.current = texts_in(row["current"]);
      queue.stale = texts_in(row["stale"]);
      const bool is_done = queue.was_copied && (queue.tried.empty() || queue.current.empty());
      (is_done ? copied_ : missing_).insert(std::move(found));
    }
    return {};
  }

  // A message may have moved from a missing queue to a copied one, for example as a dead letter. So
  // a further round also takes what has arrived in the copied queues.
  void extend_copied_queues() {
    for (auto at = copied_.begin(); at != copied_.end();) {
      const auto queue = at++;
      if (!queue->second.current.empty()) missing_.insert(copied_.extract(queue));
    }
  }

  static std::vector<std::string> texts_in(Row list) {
    std::vector<std::string> texts;
    for (const Row& each : list.items()) texts.push_back(each.text());
    return texts;
  }

  Shares assign(bool takes_stale) const {
    Shares shares;
    for (const auto& each : missing_) {
      const Queue& queue = each.second;
      const auto& nodes = queue.current.empty() && takes_stale ? queue.stale : queue.current;
      const auto tries = [&queue](const std::string& node) { return queue.tried.count(node); };
      if (!nodes.empty()) shares[*std::ranges::min_element(nodes, {}, tries)].push_back(each.first);
    }
    return shares;
  }

  StorageResult<void> take_round(bool is_last) {
    const Shares shares = assign(is_last);
    RemoteExports exports;
    for (const auto& [node, queues] : shares)
      exports.try_emplace(node, ports_.ask, node, id_).first->second.step("begin");
    for (int cuts = 0; cuts != 2 && !exports.empty(); ++cuts) {
      std::this_thread::sleep_for(kUntilSynced);
      for (auto& [node, remote] : exports) remote.step("cut");
    }
    for (auto& [node, remote] : exports) remote.step("select", order_of(shares.at(node), is_last));
    auto done = read_all(exports);
    for (const auto& [node, remote] : exports)
      note_failures(node, shares.at(node), remote.failure());
    return done;
  }

  json::object order_of(const std::vector<StoredQueueId>& share, bool passes_gaps) const {
    json::array queues, from;
    for (const StoredQueueId queue : share) queues.emplace_back(static_cast<std::uint64_t>(queue));
    for (const auto& [lane, end] : import_.ends()) {
      if (std::ranges::binary_search(share, stored_queue(lane)))
        from.emplace_back(json::array{static_cast<std::uint64_t>(lane), end});
    }
    return {{"queues", std::move(queues)}, {"from", std::move(from)}, {"pass_gaps", passes_gaps}};
  }

  // The nodes take turns, so that none drops its export as abandoned.
  StorageResult<void> read_all(RemoteExports& exports) {
    StorageResult<void> done;
    const auto is_over = [](const auto& each) { return each.second.is_over(); };
    while (done && !std::ranges::all_of(exports, is_over)) {
      bool has_read = false;
      for (auto& each : exports) {
        has_read |= each.second.read([&](const ExportPart& part) {
          if (done) done = take(each.first, each.second, part);
        });
      }
      if (!has_read) std::this_thread::sleep_for(50ms);
      if (done) done = ports_.may_go_on();
    }
    return done;
  }

  StorageResult<void> take(const std::string& node, RemoteExport& remote, const ExportPart& part) {
    if (const auto* definitions = std::get_if<ExportedDefinitions>(&part))
      return write_whole(target_.definitions_path(), definitions->database);
    if (const auto* end = std::get_if<ExportedQueue>(&part)) end_queue(node, *end);
    auto taken = import_.take(part);
    if (taken || taken.error().code != StorageErrorCode::kCorrupt) return taken;
    remote.fail(taken.error().message);
    return {};
  }

  void end_queue(const std::string& node, const ExportedQueue& end) {
    const auto queue = missing_.find(end.queue);
    if (queue == missing_.end()) return;
    if (!end.gap.empty()) {
      queue->second.trouble = node + ": " + end.gap;
    } else if (!queue->second.current.empty()) {
      if (!std::exchange(queue->second.was_copied, true)) ++run_.queues;
      queue->second.tried.clear();
      copied_.insert(missing_.extract(queue));
    }
  }

  void note_failures(const std::string& node, const std::vector<StoredQueueId>& share,
                     const std::string& failure) {
    for (const StoredQueueId id : share) {
      if (!missing_.contains(id)) continue;
      Queue& queue = missing_.at(id);
      queue.tried.insert(node);
      if (!failure.empty()) queue.trouble = failure;
      if (queue.trouble.empty()) queue.trouble = node + " does not have the queue";
    }
  }

  StorageResult<void> finish() {
    if (auto allowed = ports_.may_go_on(); !allowed) return allowed;
    auto names = import_.finish();
    if (!names) return names.error();
    for (const auto& [id, queue] : missing_) run_.gaps.push_back(queue.name + ": " + queue.trouble);
    Manifest manifest{run_.node, run_.started / 1000, {}, true, run_.gaps};
    auto done = write_whole(target_.path() / "format",
                            import_.has_stream_formats() ? "coney-data 3\n" : "coney-data 2\n");
    names->insert(names->end(), {"format", "definitions.sqlite"});
    for (const std::string& name : *names) {
      if (done) done = ports_.may_go_on();
      if (done) done = list_file(name, manifest);
    }
    run_.files = manifest.files.size();
    run_.bytes = manifest.bytes();
    run_.messages = import_.messages();
    return done ? finish_backup(target_, manifest) : done;
  }

  StorageResult<void> list_file(const std::string& name, Manifest& manifest) const {
    const auto file = real_file_system().open(target_.path() / name, OpenMode::kRead);
    if (!file) return file.error();
    const auto size = (*file)->size();
    if (!size) return size.error();
    const auto checksum = checksum_of(**file, *size);
    if (!checksum) return checksum.error();
    manifest.files.push_back({name, *size, *checksum});
    return {};
  }

  const CollectorPorts& ports_;
  Run& run_;
  const DataDirectoryPaths target_{run_.directory};
  const std::string id_ = std::to_string(std::random_device()());
  QueueImport import_{target_};
  std::map<StoredQueueId, Queue> missing_;  // The queues that have no complete copy yet.
  std::map<StoredQueueId, Queue> copied_;
  unsigned round_ = 0;
};

}  // namespace

StorageResult<void> collect_backup(const CollectorPorts& ports, Run& run) {
  return Collector(ports, run).collect();
}

}  // namespace coney::management::backup
