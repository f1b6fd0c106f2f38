#include "mgmt-ui/views/stats/history.h"

#include <algorithm>
#include <cassert>
#include <cmath>

namespace coney::management {
namespace {

constexpr std::size_t kFirstRows = 2;  // enough for a rate

}  // namespace

History::History(HistoryPlan plan, std::size_t width, HistoryBudget& budget)
    : plan_(plan), width_(width), budget_(budget), rings_(new Ring[plan.size()]) {}

History::~History() {
  for (std::size_t n = 0; n != plan_.size(); ++n) resize(rings_[n], 0);
}

// ---- rings ----

std::uint64_t* History::row(Ring& ring, std::size_t index) {
  return ring.cells.data() + (ring.first + index) % capacity(ring) * stride();
}

const std::uint64_t* History::row(const Ring& ring, std::size_t index) const {
  return ring.cells.data() + (ring.first + index) % capacity(ring) * stride();
}

// Keeps the newest. REQUIRES: the budget for the new cells was taken.
void History::resize(Ring& ring, std::size_t rows) {
  const std::size_t kept = std::min(ring.rows, rows);
  std::vector<std::uint64_t> cells(rows * stride());
  for (std::size_t n = 0; n != kept; ++n) {
    std::copy_n(row(ring, ring.rows - kept + n), stride(), cells.data() + n * stride());
  }
  budget_.give_back(ring.cells.size() * sizeof(std::uint64_t));
  ring.cut = ring.cut || kept < ring.rows;
  ring.cells.swap(cells);
  ring.rows = kept;
  ring.first = 0;
}

// The first rows are always had: without them there are no rates.
bool History::grow(Ring& ring, std::size_t most) {
  const std::size_t old = capacity(ring);
  const std::size_t rows = old == 0 ? kFirstRows : std::min(2 * old, most);
  if (old >= most) return false;
  const std::size_t bytes = rows * stride() * sizeof(std::uint64_t);
  if (!budget_.take(bytes)) {
    if (old != 0) return false;
    budget_.take_anyway(bytes);
  }
  resize(ring, rows);
  return true;
}

std::uint64_t* History::new_row(Ring& ring, std::size_t most) {
  if (ring.rows == capacity(ring) && !grow(ring, most)) {
    ring.first = (ring.first + 1) % capacity(ring);
    ring.cut = true;
    return row(ring, ring.rows - 1);
  }
  return row(ring, ring.rows++);
}

// ---- in ----

void History::record(Second now, std::span<const std::uint64_t> values) {
  assert(values.size() == width_ && now >= last_record_);
  last_record_ = now;
  for (std::size_t n = 0; n != plan_.size(); ++n) {
    Ring& ring = rings_[n];
    const std::uint64_t sample = now / plan_[n].seconds + 1;
    std::uint64_t* to = ring.rows == 0 ? nullptr : row(ring, ring.rows - 1);
    if (!to || *to != sample) to = new_row(ring, plan_[n].samples);
    *to = sample;
    for (std::size_t column = 0; column != width_; ++column) {
      to[1 + column] = values[column] - raised(column);
    }
  }
}

void History::raise(std::size_t column, std::uint64_t by) {
  if (!raised_) raised_ = std::make_unique<std::uint64_t[]>(width_);
  raised_[column] += by;
}

void History::trim(Second now) {
  for (std::size_t n = 0; n != plan_.size(); ++n) {
    Ring& ring = rings_[n];
    const Second span = Second{plan_[n].seconds} * plan_[n].samples;
    if (capacity(ring) > 1 && last_record_ + span < now) keep_last(ring);
  }
}

void History::keep_last(Ring& ring) {
  budget_.take_anyway(stride() * sizeof(std::uint64_t));
  resize(ring, 1);
}

void History::forget_past() {
  for (std::size_t n = 0; n != plan_.size(); ++n) {
    Ring& ring = rings_[n];
    if (ring.rows == 0) continue;
    keep_last(ring);
    ring.cut = true;
  }
}

// ---- out ----

std::size_t History::rows_up_to(const Ring& ring, std::uint64_t sample) const {
  std::size_t low = 0, high = ring.rows;
  while (low != high) {
    const std::size_t middle = (low + high) / 2;
    if (*row(ring, middle) <= sample) {
      low = middle + 1;
    } else {
      high = middle;
    }
  }
  return low;
}

// In the finest resolution that reaches back so far.
History::Place History::find(Second time) const {
  for (std::size_t n = 0; n != plan_.size(); ++n) {
    const Ring& ring = rings_[n];
    const std::uint64_t sample = time / plan_[n].seconds;
    const std::size_t next = rows_up_to(ring, sample);
    if (next == 0 && ring.cut) continue;
    Place place{.before = next == 0 ? nullptr : row(ring, next - 1)};
    if (next == ring.rows || *row(ring, next) != sample + 1) return place;
    place.after = row(ring, next);
    place.passed = static_cast<double>(time % plan_[n].seconds) / plan_[n].seconds;
    return place;
  }
  const Ring& coarsest = rings_[plan_.size() - 1];
  return {.before = row(coarsest, 0)};  // it was cut, so there is one
}

std::uint64_t History::at(Second time, std::size_t column) const {
  const std::uint64_t* found = find(time).before;
  return raised(column) + (found ? found[1 + column] : 0);
}

std::uint64_t History::sum_at(Second time, std::span<const std::size_t> columns) const {
  const Place place = find(time);
  const auto sum = [this, columns](const std::uint64_t* found) {
    std::uint64_t total = 0;
    for (std::size_t column : columns) total += raised(column) + (found ? found[1 + column] : 0);
    return total;
  };
  const std::uint64_t before = sum(place.before);
  if (place.passed == 0) return before;
  const auto change = static_cast<double>(static_cast<std::int64_t>(sum(place.after) - before));
  return before + static_cast<std::uint64_t>(std::llround(change * place.passed));
}

}  // namespace coney::management
