#include "broker/protocols/amqp10/link_table.h"

namespace coney {

AttachedLink* LinkTable::look_up(std::uint32_t handle) {
  const auto found = links_.find(handle);
  return found == links_.end() ? nullptr : last_ = found->second.get();
}

void LinkTable::remove(AttachedLink& link) {
  last_ = nullptr;
  std::erase_if(consumers_, [&link](const auto& entry) { return entry.second == &link; });
  if (link.awaits_window_) std::erase(awaiting_window_, link.handle());
  removed_.push_back(std::move(links_.extract(link.handle()).mapped()));
  channel_.flush_later();
}

void LinkTable::wake(AttachedLink& link) {
  if (std::exchange(link.is_woken_, true)) return;
  woken_.push_back(link.handle());
  channel_.flush_later();
}

void LinkTable::wake_with_window(AttachedLink& link) {
  if (!std::exchange(link.awaits_window_, true)) awaiting_window_.push_back(link.handle());
}

// Another link comes first each time, because the window may have room for only one.
void LinkTable::window_has_opened() {
  if (awaiting_window_.empty()) return;
  std::rotate(awaiting_window_.begin(), awaiting_window_.begin() + 1, awaiting_window_.end());
  for (const std::uint32_t handle : awaiting_window_) {
    AttachedLink& link = *find(handle);
    link.awaits_window_ = false;
    wake(link);
  }
  awaiting_window_.clear();
}

void LinkTable::go_on() {
  removed_.clear();
  going_.swap(woken_);
  for (const std::uint32_t handle : going_) {
    AttachedLink* link = find(handle);
    if (link && std::exchange(link->is_woken_, false) && !channel_.closing()) link->go_on();
  }
  going_.clear();
}

}  // namespace coney
