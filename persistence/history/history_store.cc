#include "persistence/history/history_store.h"

#include <algorithm>
#include <utility>

namespace coney::history {
namespace {

constexpr const char* kHistorySchema = R"(
CREATE TABLE chains (id INTEGER PRIMARY KEY, tier INTEGER, until INTEGER, bytes INTEGER);
CREATE INDEX chains_by_age ON chains (tier, until);
CREATE TABLE frames (id INTEGER PRIMARY KEY, chain INTEGER, tier INTEGER, since INTEGER, until INTEGER);
CREATE INDEX frames_by_chain ON frames (chain);
CREATE INDEX frames_by_time ON frames (tier, until, since, chain);
CREATE TABLE samples (frame INTEGER, series INTEGER, data BLOB, PRIMARY KEY (frame, series)) WITHOUT ROWID;
)";

constexpr std::int64_t kFramesInChain = 60;
constexpr std::int64_t kRowOverhead = 20, kFrameOverhead = 70;  // Estimates, in bytes.
constexpr std::string_view kZeros("\0", 1);

std::int64_t size_of(const auto& rows) {
  std::int64_t bytes = kFrameOverhead;
  for (const auto& row : rows) bytes += kRowOverhead + std::ssize(row.second);
  return bytes;
}

template <typename Rows>
Rows changes_between(const Rows& before, const Rows& after) {
  Rows changes;
  auto old = before.begin();
  for (const auto& row : after) {
    for (; old != before.end() && old->first < row.first; ++old)
      changes.emplace_back(old->first, kZeros);
    const bool existed = old != before.end() && old->first == row.first;
    if (!existed || old->second != row.second) changes.push_back(row);
    if (existed) ++old;
  }
  for (; old != before.end(); ++old) changes.emplace_back(old->first, kZeros);
  return changes;
}

}  // namespace

HistoryStore::HistoryStore(const std::filesystem::path& path, std::int64_t max_size)
    : database_({path, kHistorySchema, max_size}) {}

// The file may lack the latest frames after an error, so no further frame may depend on them.
bool HistoryStore::transact(const std::function<void()>& work) {
  auto result = database_.transact(work);
  if (result) return true;
  chains_ = {};
  result_ = std::move(result);
  return false;
}

// ---- writing ----

StorageResult<void> HistoryStore::add(const Frame& frame) {
  if (frame.period.begin != std::exchange(end_, frame.period.end)) close_summaries();
  pass_up(0, frame);
  return std::exchange(result_, {});
}

StorageResult<void> HistoryStore::flush() {
  close_summaries();
  return std::exchange(result_, {});
}

void HistoryStore::close_summaries() {
  for (std::size_t tier = 1; tier != kTiers.size(); ++tier) {
    if (!summaries_[tier].is_empty()) pass_up(tier, summaries_[tier].take());
  }
}

void HistoryStore::pass_up(std::size_t tier, const Frame& frame) {
  const bool repeats_next_tier = tier == 0 && 2 * frame.period.length() > kTiers[1].step;
  if (!repeats_next_tier) write(tier, frame);
  if (++tier == kTiers.size()) return;
  FrameSummary& summary = summaries_[tier];
  summary.add(frame);
  const Time step = kTiers[tier].step;
  if (summary.period().begin / step != summary.period().end / step) pass_up(tier, summary.take());
}

void HistoryStore::write(std::size_t tier, const Frame& frame) {
  Rows rows;
  rows.reserve(frame.samples.size());
  for (const auto& [series, values] : frame.samples) {
    if (values != Values{})
      rows.emplace_back(series, values ? encode(*values, frame.period.end) : "");
  }
  std::ranges::sort(rows);
  if (size_of(rows) > database_.transaction_size()) {
    result_ = StorageError{StorageErrorCode::kNoSpace,
                           "management.history.max_size is too small for so many queues"};
    return;
  }
  make_room(frame.period.end);
  transact([&] { append(tier, frame.period, std::move(rows)); });
}

void HistoryStore::append(std::size_t tier, Period period, Rows rows) {
  Chain& chain = chains_[tier];
  const auto tier_number = static_cast<std::int64_t>(tier);
  Rows changes = changes_between(chain.latest, rows);
  if (chain.id == 0 || chain.frames == kFramesInChain ||
      chain.bytes + size_of(changes) > database_.transaction_size()) {
    chain = {.id = database_.run("INSERT INTO chains (tier) VALUES (?) RETURNING id", tier_number)};
    changes = rows;
  }
  const std::int64_t frame =
      database_.run("INSERT INTO frames VALUES (NULL, ?, ?, ?, ?) RETURNING id", chain.id,
                    tier_number, period.begin, period.end);
  for (const auto& [series, data] : changes) {
    database_.run("INSERT INTO samples VALUES (?, ?, ?)", frame, series, sqlite::Blob{data});
  }
  ++chain.frames;
  chain.bytes += size_of(changes);
  chain.latest = std::move(rows);
  database_.run("UPDATE chains SET until = ?, bytes = ? WHERE id = ?", period.end, chain.bytes,
                chain.id);
}

// A full file loses the oldest chain of the tier that exceeds its share the most.
std::int64_t HistoryStore::chain_to_delete(Time now) {
  const bool is_full = database_.is_full();
  std::int64_t chosen = 0, largest = 0;
  for (std::int64_t number = 0; const Tier& tier : kTiers) {
    const std::int64_t expired = database_.run(
        "SELECT id FROM chains WHERE tier = ? AND until < ? LIMIT 1", number, now - tier.retention);
    if (expired != 0) return expired;
    const std::int64_t bytes =
        is_full ? database_.run("SELECT sum(bytes) FROM chains WHERE tier = ?", number) : 0;
    if (bytes / tier.share > largest) {
      largest = bytes / tier.share;
      chosen = database_.run("SELECT min(id) FROM chains WHERE tier = ?", number);
    }
    ++number;
  }
  return chosen;
}

// The number of deletions is limited, so that a stop need not wait for a month to expire.
void HistoryStore::make_room(Time now) {
  constexpr int kMostDeletions = 64;
  std::int64_t id = 0;
  const auto delete_one = [&] {
    id = chain_to_delete(now);
    if (id == 0) return;
    database_.run("DELETE FROM samples WHERE frame IN (SELECT id FROM frames WHERE chain = ?)", id);
    database_.run("DELETE FROM frames WHERE chain = ?", id);
    database_.run("DELETE FROM chains WHERE id = ?", id);
  };
  for (int n = 0; n != kMostDeletions && transact(delete_one) && id != 0; ++n) {
    if (const auto open = std::ranges::find(chains_, id, &Chain::id); open != chains_.end())
      *open = {};
  }
}

// ---- reading ----

// Adds the frames' periods to `covered`, also where the series is unknown.
Points HistoryStore::read_tier(std::size_t tier, SeriesId series, Period period, Points& covered) {
  Points points;
  std::int64_t last_frame = 0, last_chain = 0;
  std::string data;
  const auto take_data = [&data](const sqlite::Statement& row) { data = row.blob(0); };
  const auto take_frame = [&](const sqlite::Statement& row) {
    std::int64_t frame = 0, chain = 0;
    Period part;
    row.read(frame, chain, part.begin, part.end);
    if (std::exchange(last_chain, chain) != chain) {
      data = kZeros;
      last_frame = 0;
    }
    database_.each_row(
        "SELECT data FROM frames CROSS JOIN samples ON frame = id AND series = ? "
        "WHERE chain = ? AND id > ? AND id <= ? ORDER BY id DESC LIMIT 1",
        take_data, series, chain, std::exchange(last_frame, frame), frame);
    const std::optional<Values> values = decode(data, part.end);
    part = {std::max(part.begin, period.begin), std::min(part.end, period.end)};
    fill_gaps(covered, {{part}});
    if (values) points.push_back({part, *values});
  };
  const Time longest_frame = kTiers[tier].step + 10 * kMinute;
  database_.each_row(
      "SELECT id, chain, since, until FROM frames INDEXED BY frames_by_time "
      "WHERE tier = ? AND until > ? AND until < ? AND since < ? ORDER BY id",
      take_frame, static_cast<std::int64_t>(tier), period.begin, period.end + longest_frame,
      period.end);
  return points;
}

StorageResult<Points> HistoryStore::read(SeriesId series, Period period, std::int64_t most) {
  std::size_t best = 0;
  while (best + 1 != kTiers.size() && period.length() / kTiers[best].step > most) ++best;
  Points points, covered;
  const auto fill_from = [&](std::size_t tier) {
    for (const Period gap : gaps_in(covered, period))
      fill_gaps(points, read_tier(tier, series, gap, covered));
  };
  const bool is_read = transact([&] {
    for (std::size_t tier = best + 1; tier-- != 0;) fill_from(tier);
    for (std::size_t tier = best + 1; tier != kTiers.size(); ++tier) fill_from(tier);
  });
  if (!is_read) return std::exchange(result_, {}).error();
  return points;
}

}  // namespace coney::history
