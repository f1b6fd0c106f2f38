#pragma once
// The offsets that a stream's leader has logged and not applied yet. A further StoreOffset follows
// them in the log, so it has to be compared with them. Pure.

#include <cstdint>
#include <map>
#include <optional>
#include <string>

namespace coney {

class UncommittedOffsets {
 public:
  using Offset = std::optional<std::uint64_t>;

  // A leader has applied or lost the entries of earlier terms before it serves.
  void enter_term(std::uint64_t term) {
    if (term != term_) by_name_.clear();
    term_ = term;
  }
  Offset newest_or(const std::string& name, Offset applied) const {
    const auto found = by_name_.find(name);
    return found == by_name_.end() ? applied : found->second.newest;
  }
  void add(const std::string& name, Offset offset) {
    Logged& logged = by_name_[name];
    logged.newest = offset;
    ++logged.count;
  }
  void remove_oldest(const std::string& name, std::uint64_t term) {
    const auto found = by_name_.find(name);
    if (term == term_ && found != by_name_.end() && --found->second.count == 0)
      by_name_.erase(found);
  }

 private:
  struct Logged {
    Offset newest;
    std::size_t count = 0;
  };

  std::uint64_t term_ = 0;
  std::map<std::string, Logged> by_name_;
};

}  // namespace coney
