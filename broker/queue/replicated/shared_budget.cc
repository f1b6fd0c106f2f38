#include "broker/queue/replicated/shared_budget.h"

#include <cassert>
#include <utility>

namespace coney {

void SharedBudget::Share::set(std::size_t bytes) {
  assert(budget_.used_ >= bytes_);
  budget_.used_ = of_others() + bytes;
  if (bytes < std::exchange(bytes_, bytes)) budget_.wake_first();
}

bool SharedBudget::Share::take(std::size_t bytes, std::size_t limit, std::function<void()> wake) {
  Line& line = budget_.line_;
  if (budget_.used_ >= limit || place_.value_or(line.end()) != line.begin()) {
    if (!place_) place_ = line.insert(line.end(), std::move(wake));
    return false;
  }
  stop_waiting();
  set(bytes_ + bytes);
  return true;
}

void SharedBudget::Share::stop_waiting() {
  if (!place_) return;
  budget_.line_.erase(*std::exchange(place_, std::nullopt));
  budget_.wake_first();
}

void SharedBudget::Share::give_up() {
  stop_waiting();
  set(0);
}

}  // namespace coney
