#pragma once
// history.sqlite: frames in tiers that are ever coarser, and are kept ever longer. A frame stores
// only the series that have changed since the frame before it; see persistence/FORMAT.md. After an
// error the store can be used again, and has a gap. Used by one thread at a time.

#include "persistence/history/expendable_database.h"
#include "persistence/history/frame.h"

namespace coney::history {

inline constexpr Time kMinute = 60, kHour = 60 * kMinute, kDay = 24 * kHour, kMonth = 30 * kDay;

struct Tier {
  Time step, retention;
  std::int64_t share;  // Its part of a full file, relative to the other tiers.
};
inline constexpr std::array<Tier, 5> kTiers{{{5, 12 * kHour, 1},
                                             {kMinute, 7 * kDay, 1},
                                             {10 * kMinute, kMonth, 1},
                                             {kHour, kMonth, 1},
                                             {6 * kHour, kMonth, 6}}};

class HistoryStore {
 public:
  HistoryStore(const std::filesystem::path& path, std::int64_t max_size);

  // REQUIRES: the period is not empty, and no series is in the frame twice.
  StorageResult<void> add(const Frame& frame);
  // Writes the unfinished frames of the coarser tiers, as before a stop.
  StorageResult<void> flush();
  void hold_size(bool on) { database_.hold_size(on); }
  // Prefers the finest tier that has at most `most` points in the period. Other tiers fill its
  // gaps.
  StorageResult<Points> read(SeriesId series, Period period, std::int64_t most);

 private:
  using Rows = std::vector<std::pair<SeriesId, std::string>>;  // Sorted.
  // Frames that depend on each other, and are deleted together.
  struct Chain {
    std::int64_t id = 0;  // 0: the next frame begins a chain.
    std::int64_t frames = 0, bytes = 0;
    Rows latest;
  };

  void pass_up(std::size_t tier, const Frame& frame);
  void close_summaries();
  void write(std::size_t tier, const Frame& frame);
  void append(std::size_t tier, Period period, Rows rows);
  std::int64_t chain_to_delete(Time now);
  void make_room(Time now);
  Points read_tier(std::size_t tier, SeriesId series, Period period, Points& covered);
  bool transact(const std::function<void()>& work);

  ExpendableDatabase database_;
  std::array<Chain, kTiers.size()> chains_;
  std::array<FrameSummary, kTiers.size()> summaries_;  // The finest tier needs none.
  Time end_ = 0;
  StorageResult<void> result_;  // The last error of the current call.
};

}  // namespace coney::history
