#include "tests/sim/system/thread_locals.h"

#include <cxxabi.h>
#include <link.h>

#include <cstring>
#include <span>

namespace coney::sim::os {
namespace {

struct Segment {
  std::span<char> variables;
  std::span<const char> initial_values;  // The variables behind these begin as zeros.
};

// The first object that the loader reports is the program itself.
Segment find_segment() {
  Segment segment;
  const auto read_program = [](dl_phdr_info* program, std::size_t, void* result) {
    for (const auto& header : std::span(program->dlpi_phdr, program->dlpi_phnum)) {
      if (header.p_type != PT_TLS) continue;
      // NOLINTNEXTLINE(performance-no-int-to-ptr)
      const auto* image = reinterpret_cast<const char*>(program->dlpi_addr + header.p_vaddr);
      *static_cast<Segment*>(result) = {
          {static_cast<char*>(program->dlpi_tls_data), header.p_memsz}, {image, header.p_filesz}};
    }
    return 1;
  };
  dl_iterate_phdr(read_program, &segment);
  return segment;
}

const Segment& segment() {
  static const Segment found = find_segment();
  return found;
}

}  // namespace

ThreadLocals::ThreadLocals()
    : variables_(segment().initial_values.begin(), segment().initial_values.end()) {
  variables_.resize(segment().variables.size());
}

void ThreadLocals::save() {
  std::memcpy(variables_.data(), segment().variables.data(), variables_.size());
  std::memcpy(exceptions_.data(), abi::__cxa_get_globals(), exceptions_.size());
}

void ThreadLocals::restore() const {
  std::memcpy(segment().variables.data(), variables_.data(), variables_.size());
  std::memcpy(static_cast<void*>(abi::__cxa_get_globals()), exceptions_.data(), exceptions_.size());
}

}  // namespace coney::sim::os
