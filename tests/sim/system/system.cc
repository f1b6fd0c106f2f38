#include "tests/sim/system/system.h"

#include <algorithm>
#include <cassert>
#include <functional>

namespace coney::sim::os {

System& System::create(std::uint64_t seed, const SystemOptions& options) {
  assert(!detail::the_system);
  detail::the_system = new System(Dice(seed), options);
  return system();
}

System::System(Dice seeds, const SystemOptions& options)
    : scheduler(seeds.next(), options.scheduling),
      network(seeds.next(), options.network),
      dice_(seeds.next()),
      longest_sync_(options.longest_sync) {}

Machine& System::add_machine(std::string name) {
  constexpr std::uint32_t kFirstAddress = 0x0a000001;  // 10.0.0.1
  const auto address = static_cast<std::uint32_t>(kFirstAddress + machines_.size());
  return machines_.emplace_back(std::move(name), address, empty_disk());
}

Machine* System::find_machine(std::uint32_t address) {
  const auto found = std::ranges::find(machines_, address, &Machine::address);
  return found == machines_.end() ? nullptr : &*found;
}

Machine* System::find_machine(std::string_view name) {
  const auto found = std::ranges::find(machines_, name, &Machine::name);
  return found == machines_.end() ? nullptr : &*found;
}

void System::fill_randomly(std::span<unsigned char> bytes) {
  for (unsigned char& byte : bytes) byte = static_cast<unsigned char>(dice_.next());
}

void System::record(std::string_view bytes) {
  const auto time = static_cast<std::uint64_t>(scheduler.now().count());
  digest_ = Dice(digest_ ^ std::hash<std::string_view>()(bytes) ^ time).next();
}

}  // namespace coney::sim::os
