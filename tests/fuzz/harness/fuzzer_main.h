#pragma once
// The functions that libFuzzer calls in a connection fuzzer. The program's only source file
// includes this header and defines fuzzed_dialect().

#include <sched.h>

#include <algorithm>
#include <array>
#include <cstdio>
#include <string>
#include <vector>

#include "tests/fuzz/harness/frame_mutator.h"
#include "tests/fuzz/harness/harness.h"

extern "C" std::size_t LLVMFuzzerMutate(std::uint8_t* data, std::size_t size, std::size_t max_size);

namespace coney::fuzz {

const Dialect& fuzzed_dialect();

// The one broker of the process.
struct Campaign {
  Harness harness;
  Depth depth;
  ~Campaign() { std::fprintf(stderr, "depth: %s\n", depth.summary().c_str()); }
};

inline std::string_view input_of(const std::uint8_t* data, std::size_t size) {
  return {reinterpret_cast<const char*>(data), size};
}

inline std::size_t store_input(std::string_view input, std::uint8_t* to, std::size_t max_size) {
  input = input.substr(0, max_size);
  std::ranges::copy(input, to);
  return input.size();
}

// All threads write to the same tables of coverage, which is slow across processors. They mostly
// take turns anyway.
inline void stay_on_this_processor() {
  cpu_set_t processors;
  CPU_ZERO(&processors);
  CPU_SET(std::max(::sched_getcpu(), 0), &processors);
  ::sched_setaffinity(0, sizeof processors, &processors);
}

// Otherwise the corpus would fill with inputs whose first frame is broken.
inline bool is_worth_keeping(std::string_view input, const Depth& depth) {
  const bool is_about_login = !input.empty() && (input.front() & 1) == 0;
  return is_about_login ||
         depth[Feat::kDeclared] + depth[Feat::kPublished] + depth[Feat::kSubscribed] != 0;
}

}  // namespace coney::fuzz

// The quarantine still holds all that several runs have freed.
// NOLINTNEXTLINE(bugprone-reserved-identifier)
extern "C" const char* __asan_default_options() {
  return "quarantine_size_mb=16:malloc_context_size=10";
}

// Some defaults of libFuzzer do not suit a whole broker. The command line can restore them.
extern "C" int LLVMFuzzerInitialize(int* count, char*** arguments) {
  static std::array<std::string, 5> options{
      "-entropic=0",      // It updates the whole corpus for each of thousands of new features.
      "-use_counters=0",  // How often a loop has run depends on the scheduling of the threads.
      "-detect_leaks=0",  // It would search the heap after most runs, and not only at the end.
      "-print_funcs=0",   // It looks up each newly covered function in the symbols.
      "-mutate_depth=2",  // Few scripts get far after more changes.
  };
  static std::vector<char*> all(*arguments, *arguments + *count + 1);
  for (std::string& option : options) all.insert(all.begin() + 1, option.data());
  *count = static_cast<int>(all.size()) - 1;
  *arguments = all.data();
  coney::fuzz::stay_on_this_processor();
  return 0;
}

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  using namespace coney::fuzz;
  static Campaign campaign;
  const Depth depth = campaign.harness.run(fuzzed_dialect(), input_of(data, size));
  campaign.depth += depth;
  return is_worth_keeping(input_of(data, size), depth) ? 0 : -1;
}

extern "C" std::size_t LLVMFuzzerCustomMutator(std::uint8_t* data, std::size_t size,
                                               std::size_t max_size, unsigned seed) {
  using namespace coney::fuzz;
  FrameMutator mutator(fuzzed_dialect(), LLVMFuzzerMutate, seed);
  return store_input(mutator.mutate(input_of(data, size)), data, max_size);
}

extern "C" std::size_t LLVMFuzzerCustomCrossOver(const std::uint8_t* data, std::size_t size,
                                                 const std::uint8_t* other, std::size_t other_size,
                                                 std::uint8_t* out, std::size_t max_size,
                                                 unsigned seed) {
  using namespace coney::fuzz;
  FrameMutator mutator(fuzzed_dialect(), LLVMFuzzerMutate, seed);
  return store_input(mutator.cross(input_of(data, size), input_of(other, other_size)), out,
                     max_size);
}
