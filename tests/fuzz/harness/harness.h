#pragma once
// Runs the inputs of a connection fuzzer, one after the other, against one broker. A neighbour
// stays connected to another vhost all the time. Used by one thread.

#include <cstddef>
#include <string_view>

#include "tests/fuzz/harness/dialect.h"
#include "tests/fuzz/harness/neighbour.h"

namespace coney::fuzz {

class Harness {
 public:
  // Each piece costs the broker a turn, so the rest of an input goes in large pieces.
  static constexpr std::size_t kUsualPieces = 16;

  // Whatever the client sends, the broker has to answer with well-formed frames, let the client go,
  // and keep serving the neighbour. Otherwise the program ends. See dialect.h for the input.
  Depth run(const Dialect& dialect, std::string_view input, std::size_t most_pieces = kUsualPieces);

 private:
  SmallBroker broker_;
  Neighbour neighbour_{broker_, SmallBroker::kLastingVhost};
};

}  // namespace coney::fuzz
