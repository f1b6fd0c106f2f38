#include "persistence/deliveries/boot_id.h"

#include <fstream>

namespace coney {

std::string read_boot_id() {
  std::string id;
  std::ifstream("/proc/sys/kernel/random/boot_id") >> id;
  return id;
}

}  // namespace coney
